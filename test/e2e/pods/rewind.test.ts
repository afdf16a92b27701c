import { test } from 'tap'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Namespace, PersistentVolume, Secret } from '../../../src/kube/api/generated/core.ts'
import { PersistentVolumeClaim } from '../../../src/kube/api/generated/core.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { asNonRoot } from '../../harness/contents.ts'
import { TOOLS_IMAGE } from './images.ts'
import { ask, IDLE, listening, shell } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'

const SERVE = `${listening('TCP-LISTEN:8080,fork,reuseaddr', "SYSTEM:'cat /db/password /data/orders'")} ${IDLE}`

void test(
  'rewind restores a deleted namespace with its Secret, Service and volume data',
  await needsNodes(),
  async (t) => {
    const cluster = await clusterFor(t, {
      agents: 'keelson',
      nodes: 1,
      images: [asNonRoot(TOOLS_IMAGE)],
    })
    const shop = await openBox(t, 'shop', cluster)
    const outside = await openBox(t, 'outside', cluster)
    const { client } = shop
    await shop.create(Secret, { metadata: { name: 'db' }, stringData: { password: 'hunter2,' } })
    const claims = ['data', 'cache']
    for (const name of claims) {
      const spec = {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Mi' } },
      } as const
      await client.create(PersistentVolumeClaim, { metadata: { namespace: 'shop', name }, spec })
    }
    const labels = { app: 'web' }
    const volumeMounts = ['db', ...claims].map((name) => ({ name, mountPath: `/${name}` }))
    const volumes = [
      { name: 'db', secret: { secretName: 'db' } },
      ...claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ]
    const spec = { containers: [shell(SERVE, { volumeMounts })], volumes }
    await shop.create(Deployment, {
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    })
    await shop.service('web')
    const [[pod]] = await Promise.all([shop.running(1), outside.start('client')])
    await shop.sh(pod?.metadata.name ?? '', 'echo 42 orders >/data/orders')
    const answers = (what: string, text: string) =>
      outside.prints(what, 'client', ask('web.shop', 80), text)
    await answers('the shop answers', 'hunter2,42 orders')
    const claim = await client.get(PersistentVolumeClaim, { namespace: 'shop', name: 'data' })
    const retained = { name: claim?.spec.volumeName ?? '' }
    const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } }
    await client.patch(PersistentVolume, retained, retain)

    await client.delete(Namespace, { name: 'shop' })
    await shop.until(
      'it is gone',
      async () => !(await client.get(Namespace, { name: 'shop' })),
      200,
    )
    await answers('it no longer answers', 'none')

    const rewind = (...args: string[]) =>
      keelson(t, [
        'rewind',
        'namespace/shop',
        '--yes',
        `--kubeconfig=${cluster.kubeconfig}`,
        ...args,
      ])
    const { out, err, code } = await rewind()
    t.equal(code, 0, err || 'it is rewound')
    t.notMatch(out, 'cannot come back', 'the volume that is not retained has waited')
    t.match(out, 'deployment shop/web: 1 created; ready 0 → 1', 'the plan binds the volume too')
    await answers('it answers again, with its Secret and its data', 'hunter2,42 orders')

    const undone = await rewind(`--to=${/To undo: .* --to (\d+)/.exec(out)?.[1]}`)
    t.match(undone.out, /namespace\/shop did not exist then, but stays: the volume \S+ would be/)
    await answers('the undo has removed the shop', 'none')
    const { items } = await client.list(PersistentVolume)
    t.equal(items.filter(({ metadata }) => !metadata.deletionTimestamp).length, 2, 'but no volume')
  },
)
