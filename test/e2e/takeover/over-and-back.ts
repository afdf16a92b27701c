// The story that each old cluster goes through: a check, the move under load, and the way back.
import type { Test } from 'tap'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { retryStep } from './old/cluster.ts'
import { problemsIn, takeover, type Shop } from './shop.ts'

const KEPT = 'get -n shop pvc/data secret/login service/db statefulset/db pod/db-0 node/server'
const IDENTITY = `${KEPT} -o jsonpath='{.items[*].metadata.uid} {.items[*].spec.clusterIP} {.items[*].data}'`

/** `ownFiles` are the folders with the old cluster's store, keys and settings on its server. */
export async function overAndBack(t: Test, shop: Shop, ownFiles: string): Promise<void> {
  const { server, hosts, kubeconfig, takeoverFlags } = shop.cluster
  const kubectl = (line: string, input?: string) => shop.admin(`kubectl ${line}`, input)
  const sums = () => server.shell(`find ${ownFiles} -type f -exec sha256sum {} + | sort`)
  const identity = await kubectl(IDENTITY)
  await kubectl('-n shop create serviceaccount robot')
  const token = await kubectl('-n shop create token robot')
  const tokenUser = () =>
    kubectl('create -f - -o jsonpath={.status.user.username}', tokenReview(token))
  await shop.addRow()

  await t.test('takeover check finds no blocker, and changes nothing', async (t) => {
    const check = await takeover(server, ['check', ...takeoverFlags])
    t.ok(check.ok, problemsIn(check).join('\n'))
    t.match(JSON.stringify(check), /will run.*deployment shop\/web, statefulset shop\/db/)
    t.equal(await server.shell('ls -d /var/lib/keelson /etc/keelson 2>/dev/null || :'), '')
    const remote = await takeover(server, ['check', `--kubeconfig=${kubeconfig}`])
    t.ok(remote.ok, problemsIn(remote).join('\n'))
    t.match(JSON.stringify(remote), /will run.*statefulset shop\/db/)
    await t.rejects(takeover(server, []), /nothing was changed; pass --yes/)
    await t.rejects(takeover(server, ['back', '--yes']), /no takeover has begun/)
  })

  let untouched = ''
  await t.test(
    "a takeover under load keeps the cluster's data, objects and credentials",
    async (t) => {
      const { result, awayMs } = await shop.underLoad(() => shop.moveOver())
      t.comment(`the shop was away for ${awayMs} ms`)
      for (const outcome of result) t.ok(outcome.ok, problemsIn(outcome).join('\n'))
      untouched = await sums()
      t.strictSame(await shop.lostRows(), [])
      t.match(await kubectl('get nodes -o jsonpath={..kubeletVersion}'), /^(\S+keelson\S+ ?)+$/)
      t.equal(await kubectl(IDENTITY), identity, 'by the old kubeconfig, all is the same')
      t.equal(await tokenUser(), 'system:serviceaccount:shop:robot', 'an old token works')
      t.match(await kubectl('-n shop logs db-0'), /database system was shut down at/)
      t.notMatch(await kubectl('get deployments,daemonsets -A'), /coredns|svclb|kube-proxy/)
      t.match(await retryStep('pods have metrics', () => kubectl('-n shop top pods')), /db-0/)
      await shop.upgrade('second')
    },
  )

  await t.test(
    'after a takeover, the adopted volume is backed up and a new claim works',
    async (t) => {
      // A worker may still be moving when the server takes its first backup.
      const points = await server.keelson([
        'volume',
        'points',
        'data',
        '-n',
        'shop',
        '--output=json',
      ])
      if (hosts.length === 1) t.match(points, /"kind":"backup"/, 'the takeover has saved it')
      const backup = JSON.parse(await server.keelson(['backup', '--output=json']))
      t.match(backup.volumes, [{ claim: 'shop/data', outcome: 'saved' }])
      await kubectl('create -f -', laterPod(shop.cluster.storageClass))
      await kubectl('-n shop wait --for=condition=Ready pod/later --timeout=120s')
      await kubectl('-n shop delete serviceaccount robot')
      await kubectl('-n shop create configmap switch --from-literal=debug=off')
      t.match(JSON.stringify(await takeover(server, ['check'])), /This machine has moved/)
      await t.rejects(server.keelson(['reset']), /run keelson takeover back instead/)
    },
  )

  await t.test(
    'after a takeover, k3s or the kubelet cannot start, and its files are intact',
    async (t) => {
      await server.shell('for unit in k3s kubelet; do systemctl start $unit 2>/dev/null || :; done')
      await t.rejects(server.shell('systemctl is-active k3s || systemctl is-active kubelet'))
      t.equal(await sums(), untouched)
    },
  )

  await t.test(
    'takeover back restores the old cluster, keeps volume data and lists changes',
    async (t) => {
      const { result, awayMs } = await shop.underLoad(() => shop.moveBack())
      t.comment(`the shop was away for ${awayMs} ms`)
      for (const outcome of result) t.ok(outcome.ok, problemsIn(outcome).join('\n'))
      t.strictSame(await shop.lostRows(), [], 'also the rows that were written on Keelson')
      t.equal(await kubectl(IDENTITY), identity)
      t.equal(await shop.page(), 'first', 'the objects are those of before')
      t.strictSame(
        result[0]?.changes?.map(({ change, object }) => `${change} ${object}`).toSorted(),
        [
          'changed deployment.apps shop/web',
          'changed secret shop/sh.helm.release.v1.shop.v1',
          'created configmap shop/switch',
          'created persistentvolumeclaim shop/later',
          'created pod shop/later',
          'created secret shop/sh.helm.release.v1.shop.v2',
          'deleted serviceaccount shop/robot',
        ],
      )
      t.equal(await onAny(hosts, 'cat /var/lib/keelson/volumes-*/volumes/*/data/mark'), 'later')
      await kubectl('apply $(ls /var/lib/keelson/machine-*/changes/[cds]* | sed s/^/--filename=/)')
      t.equal(await kubectl('-n shop get configmap switch -o jsonpath={.data.debug}'), 'off')
      const claim = await server.shell(
        'cat /var/lib/keelson/machine-*/changes/persistentvolumeclaim*',
      )
      t.notMatch(claim, /volumeName|annotations/, 'a new claim gets a new volume')
      await shop.untilGreets('second')
      await shop.upgrade('third')
      t.equal(await onAny(hosts, 'nft list tables | grep keelson; pgrep -f "main[.]js"'), '')
    },
  )
}

async function onAny(hosts: readonly ChaosHost[], script: string): Promise<string> {
  const outputs = await Promise.all(
    hosts.map((host) => host.shell(`{ ${script}; } 2>/dev/null || :`)),
  )
  return outputs.join('')
}

function tokenReview(token: string): string {
  return JSON.stringify({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token },
  })
}

const laterPod = (storageClass = 'null'): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: later, namespace: shop}
spec:
  storageClassName: ${storageClass}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
---
apiVersion: v1
kind: Pod
metadata: {name: later, namespace: shop}
spec:
  containers:
  - name: c
    image: registry.k8s.io/pause:3.10.1
    command: [sh, -c, 'trap exit TERM; echo later >/data/mark; sleep inf & wait']
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: later}}]
`
