// The fence on two machines and a member: no two pods write, whatever becomes of the service.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { Event } from '../../../../src/kube/api/generated/core.ts'
import { StorageClass } from '../../../../src/kube/api/generated/storage.ts'
import { settingKey } from '../../../../src/kube/api/objects/local-volumes.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { JOURNAL } from '../../../../src/verify/chaos/machines/images.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { eventually } from '../../../harness/until.ts'
import { ORDINAL, Store, whilePaused } from './store.ts'

/** Starts the service in a cgroup of its own, as systemd does. */
const START_IN_CGROUP = `systemctl stop keelson
cd /sys/fs/cgroup; [ -e cgroup.procs ] || cd pids
mkdir -p keelson.service; echo $$ >keelson.service/cgroup.procs
systemctl start keelson`
/** What `systemctl kill --signal=KILL keelson` does. */
const KILL_CGROUP = `cd /sys/fs/cgroup; [ -e cgroup.procs ] || cd pids
while pids=$(cat keelson.service/cgroup.procs); [ -n "$pids" ]; do kill -9 $pids || :; done`
/** Enters a pod's cgroup and runs at once, as the first process of a container does. */
const START_LATE = `cd /sys/fs/cgroup; [ -e cgroup.procs ] || cd freezer
cd $(find kubepods -name "pod$1"); mkdir late
sh -c 'echo $$ >late/cgroup.procs; echo ran' 2>/dev/null || :`

const skip = (await siteObstacle(false, true)) ?? false

void test(
  'the volume fence keeps two pods from writing to one replicated volume',
  { skip, timeout: 500_000 },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    await site.install({ machines: 3, preloads: [], tell: (line) => t.comment(line) })
    const client = await site.api()
    const store = new Store(site, client, 'db')
    const annotations = { [settingKey('failover-after')]: '10s' }
    await client.patch(StorageClass, { name: 'replicated' }, { metadata: { annotations } })
    await store.create('replicated', '32Mi', ORDINAL)
    const journal = () =>
      readFileSync(join(site.sharedDir, JOURNAL), 'utf8').match(/\w+ db-0/g) ?? []
    const fencesOf = async (host: ChaosHost) =>
      (await host.processes()).filter(({ line }) => line === 'keelson-fence').map(({ pid }) => pid)
    const killsOf = async (kind: string) =>
      (await client.list(Event, { namespace: 'db' })).items.filter(({ reason, involvedObject }) => {
        return reason === 'VolumeFenced' && involvedObject.kind === kind
      })

    await t.test(
      "the volume fence survives a kill of the service's cgroup, and stops the pod before failover",
      async (t) => {
        const from = await store.host()
        const to = await store.standby()
        const [first] = await fencesOf(from)
        await from.shell(START_IN_CGROUP)
        await eventually('the new agent has replaced the fence', async () => {
          const pids = await fencesOf(from)
          return pids.length === 1 && pids[0] !== first
        })
        await eventually('the lease has an end again', async () => {
          return Number(await from.shell('cat /run/keelson/guards/*pvc-*')) < 1e15
        })
        await store.standby()
        await from.shell(KILL_CGROUP)
        t.strictSame(
          (await from.processes()).flatMap(({ program }) => program ?? []),
          [],
        )
        t.equal((await store.host(from)).name, to.name)
        t.strictSame(journal(), ['start db-0', 'start db-0'], 'no two pods ran at once')
        await from.shell('systemctl start keelson')
        await eventually(
          'the claim is told',
          async () => (await killsOf('PersistentVolumeClaim'))[0],
        )
        t.match(await from.shell('grep fence /var/log/keelson.log'), /the fence kills a pod/)
        await eventually('it has ended', async () => (await fencesOf(from)).length === 0)
      },
    )

    await t.test(
      'a fenced pod starts no container, and runs again once its volume lease is renewed',
      async (t) => {
        await store.standby()
        const host = await store.host()
        const uid = (await store.pod())?.metadata.uid ?? ''
        const before = journal().length
        const others = site.hosts.filter((one) => one !== host)
        // The control plane cannot fail over, and the node reaches neither it nor the replica.
        await whilePaused(site.hosts, 'controlPlane', () =>
          whilePaused(others, 'agent', async () => {
            await eventually('it kills', () =>
              host.shell(`grep ${uid} /run/keelson/guards/fence.log`),
            )
            t.equal(await host.shell(START_LATE, uid), '', 'a late container does not run at all')
          }),
        )
        await eventually('it runs again', async () => journal().length > before)
        await eventually('the pod is told', async () =>
          (await killsOf('Pod')).some(({ involvedObject }) => involvedObject.uid === uid),
        )
        await store.host()
        t.match(await store.why('pod/db-0'), /The fence on \S+ killed the pod db-0/)
        t.notMatch(journal().join(), /twin/)
      },
    )

    await t.test("reset removes the volume fence's process, cgroup and files", async (t) => {
      const host = await store.host()
      t.equal((await fencesOf(host)).length, 1)
      await host.keelson(['reset', '--yes'])
      t.strictSame(await fencesOf(host), [])
      t.equal(await host.shell("find /sys/fs/cgroup /run -name '*fence*' -o -name guards"), '')
    })
  },
)
