// Pods that fill their volume or their node's disk, beside a database and the store's only member.
import { test } from 'tap'
import {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../src/kube/api/generated/core.ts'
import { DISK_MOUNT, type ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { DRIVER_DIR, KUBECONFIG, ORDINAL, Store } from './store.ts'
import { eventually } from '../../../harness/until.ts'

const METRICS = '/api/v1/nodes/machine-1/proxy/metrics'

const skip = (await siteObstacle(false, true)) ?? false

void test(
  'full volumes and disks are reported, and a database pod keeps running',
  { skip, timeout: 500_000 },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    await site.install({ machines: 1, preloads: [], tell: (line) => t.comment(line) })
    const client = await site.api()
    const host = site.hosts[0] as ChaosHost
    const db = new Store(site, client, 'db')
    const greedy = new Store(site, client, 'greedy')
    await Promise.all([
      db.create('replicated', '32Mi', ORDINAL),
      greedy.create('standard', '8Mi', ORDINAL),
    ])
    const runOfDb = async () => (await db.pod())?.status.containerStatuses?.[0]?.containerID
    const firstRun = await runOfDb()
    const statusSays = (pattern: RegExp) =>
      eventually(`status says ${pattern}`, async () => pattern.test(await db.verdict('status')))
    const hasRoom = () =>
      eventually(
        'status says nothing of space',
        async () => !/ space /.test(await db.verdict('status')),
      )
    const isEvicted = (name: string) =>
      eventually(`${name} is evicted`, async () => {
        return (await client.get(Pod, { namespace: 'db', name }))?.status.reason === 'Evicted'
      })
    /** The mebibytes that leave this share of the disk free. */
    const allBut = async (share: number): Promise<number> => {
      const figures = await host.shell(`stat -fc '%a %b %S' ${DISK_MOUNT}`)
      const [free = 0, all = 0, size = 0] = figures.split(' ').map(Number)
      return Math.floor(((free - share * all) * size) / 2 ** 20)
    }

    await t.test('status and why warn about a replicated volume before it is full', async (t) => {
      await db.inVolume('head -c 28M /dev/urandom >rows')
      await statusSays(
        /warning +space +The volume of the claim db\/data-db-0 holds 8\d % of its 32 MiB/,
      )
      t.match(await db.why('pod/db-0'), /data-db-0 holds 8\d % .*patch pvc/s)
      await t.rejects(db.inVolume('dd if=/dev/urandom of=more bs=16k oflag=sync'), /quota exceeded/)
      await statusSays(/db\/data-db-0 is full/)
      const answer = await db.why('pvc/data-db-0')
      t.match(answer, /is full/)
      const metrics = await host.shell('kubectl "$1" get --raw "$2"', KUBECONFIG, METRICS)
      const metric = (name: string): number =>
        Number(
          new RegExp(`kubelet_volume_stats_${name}_bytes.*data-db-0.* (\\S+)`).exec(metrics)?.[1],
        )
      t.equal(metric('capacity'), 32 * 2 ** 20)
      t.ok(metric('used') > 31 * 2 ** 20 && metric('available') < 2 ** 20)
      const [, patch = ''] =
        /patch pvc\/data-db-0 -p '(.*?)'/.exec(answer.replace(/\s+/g, ' ')) ?? []
      t.match(patch, '"64Mi"', 'why prints the patch that makes room')
      await client.patch(PersistentVolumeClaim, db.claimAt, JSON.parse(patch))
      await hasRoom()
    })

    await t.test('a new claim reuses the pool space of a deleted claim', async (t) => {
      const imageBytes = async () => Number(await host.shell(`stat -c %s ${DRIVER_DIR}/pool.img`))
      const [first, second] = [new Store(site, client, 'first'), new Store(site, client, 'second')]
      await first.create('replicated', '64Mi', ORDINAL)
      const { metadata } = await first.volume()
      const before = await imageBytes()
      await first.deleteNamespace()
      await second.create('replicated', '64Mi', ORDINAL)
      t.ok((await imageBytes()) < before + 8 * 2 ** 20)
      t.ok(await client.get(PersistentVolume, metadata), 'which still waits for a rewind')
      await second.deleteNamespace()
    })

    const fillers = [
      ['dir', '/scratch/file', /pod db\/dir uses .* its emptyDir scratch/],
      ['layer', '/file', /pod db\/layer uses .* logs of its container layer/],
    ] as const
    for (const [name, file, named] of fillers) {
      await t.test(
        `a pod that fills the disk through ${file} is named by status, and then evicted`,
        async (t) => {
          const go = `/shared/${name}`
          const write = `dd if=/dev/zero bs=1M >>${file}`
          const script = `${write} count=${await allBut(0.25)}; until [ -e ${go} ]; do sleep 1; done
while :; do ${write}; sleep 1; done`
          const volumes = [
            { name: 'scratch', emptyDir: {} },
            { name: 'shared', hostPath: { path: site.sharedDir } },
          ]
          const volumeMounts = volumes.map((one) => ({ name: one.name, mountPath: `/${one.name}` }))
          const command = ['sh', '-c', script]
          const containers = [{ name, image: ORDINAL.image, command, volumeMounts }]
          const metadata = { namespace: 'db', name }
          await client.create(Pod, { metadata, spec: { containers, volumes } })
          await statusSays(named)
          t.equal((await client.get(Pod, metadata))?.status.phase, 'Running')
          t.match(await db.why('node/machine-1'), named)
          await host.shell('touch "$1"', `${site.sharedDir}/${name}`)
          await isEvicted(name)
          await hasRoom()
        },
      )
    }

    await t.test(
      'a pod whose volume fills the disk is evicted, and a database pod keeps running',
      async (t) => {
        // With its request, it is the last in the kubelet's order.
        const resources = { requests: { 'ephemeral-storage': '10Mi' } }
        const containers = [{ name: 'web', image: ORDINAL.image, command: ['serve'], resources }]
        const metadata = { namespace: 'db', name: 'bystander' }
        await client.create(Pod, { metadata, spec: { containers } })
        await eventually(
          'it runs',
          async () => (await client.get(Pod, metadata))?.status.phase === 'Running',
        )
        const { uid } = (await greedy.pod())?.metadata ?? {}
        await greedy.inVolume(`fallocate -l ${await allBut(0.06)}M big`)
        await eventually('it is evicted', async () => (await greedy.pod())?.metadata.uid !== uid)
        await statusSays(/machine-1 is nearly full.*pod greedy\/greedy-0 uses .* its volume pvc-/)
        await statusSays(/greedy\/data-greedy-0 holds \d+ % of its 8 MiB/)
        await isEvicted('bystander')
        t.equal(await runOfDb(), firstRun, 'the database has run through all of it')
        await t.resolves(db.inVolume('head -c 20M /dev/urandom >new; sync -f .'))
      },
    )

    await t.test(
      'status and why report a deleted volume pool image before the next reboot',
      async (t) => {
        await host.shell(`rm ${DRIVER_DIR}/pool.img`)
        const named = /image \S+pool.img on machine-1 was deleted/
        await statusSays(named)
        t.match(await db.why('pvc/data-db-0'), named)
      },
    )
  },
)
