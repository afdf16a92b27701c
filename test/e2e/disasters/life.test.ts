// A short form of the simulator's lives, on machines and by the commands of
// docs/cluster/disasters.md. Each step meets what the earlier ones have left.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { VolumeSnapshot } from '../../../src/kube/addons/snapshots/resources.ts'
import { StatefulSet } from '../../../src/kube/api/generated/apps.ts'
import { PersistentVolumeClaim } from '../../../src/kube/api/generated/core.ts'
import { keyOf } from '../../../src/kube/api/objects/resource.ts'
import { findProgram } from '../../../src/os/index.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { eventually } from '../../harness/until.ts'
import { ORDINAL, Store } from '../machines/volumes/store.ts'
import { Drill } from './drill.ts'

const skip =
  findProgram('restic') === undefined
    ? 'there is no restic'
    : ((await siteObstacle(false, true)) ?? false)

void test(
  'two claims keep their data through deletions, restores and a machine loss',
  { skip },
  async (t) => {
    const drill = await Drill.start(t, [])
    const { site, client } = drill
    const plain = new Store(site, client, 'plain')
    const copied = new Store(site, client, 'copied')
    const stores = [plain, copied]
    const claimOf = (store: Store) => keyOf(store.claimAt)
    const write = (store: Store, row: string) => store.inVolume(`echo ${row} >>rows; sync rows`)
    const rowsOf = (store: Store) =>
      eventually(`${store.name} has rows`, () => store.inVolume('xargs <rows'))
    const keelson = (...args: readonly string[]) => drill.hostBut().keelson(args)
    const backUp = async () =>
      JSON.parse(await keelson('backup', '--output=json')).location as string
    const scale = ({ name }: Store, replicas: number) =>
      client.patch(StatefulSet, { namespace: name, name }, { spec: { replicas } })
    const snapshotStatus = async (name: string) =>
      (await client.get(VolumeSnapshot, { namespace: plain.name, name }))?.status
    const saysSaved = (store: Store) => new RegExp(`The claim ${claimOf(store)} was backed up`)

    await Promise.all([
      plain.create('standard', '64Mi', ORDINAL),
      copied.create('replicated', '64Mi', ORDINAL),
    ])
    for (const store of stores) await write(store, 'first')
    for (const name of ['kept', 'gone']) {
      const spec = { source: { persistentVolumeClaimName: plain.claimAt.name } }
      await client.create(VolumeSnapshot, { metadata: { namespace: plain.name, name }, spec })
      await eventually('it is ready', async () => (await snapshotStatus(name))?.readyToUse)
    }
    await drill.prepare()
    const FILE = await backUp()

    await t.test(
      'status counts a restored claim as backed up by the backup that it came from',
      async (t) => {
        await scale(plain, 0)
        await client.delete(PersistentVolumeClaim, plain.claimAt)
        await eventually('the claim is gone', async () => !(await plain.claim()))
        const listed = JSON.parse(
          await keelson('volume', 'points', claimOf(plain), '--output=json'),
        )
        t.match(listed.points[0], { kind: 'retained', time: /^2/ }, 'its files have a time')
        await keelson('restore', 'claim', claimOf(plain), '--yes')
        await scale(plain, 1)
        await copied.deleteNamespace()
        await keelson('restore', 'namespace', copied.name, '--yes')
        const status = await plain.verdict('status')
        for (const store of stores) {
          t.equal(await rowsOf(store), 'first')
          t.match(status, saysSaved(store))
        }
      },
    )

    await t.test(
      'after the store is restored to an older backup, restored claims keep their current files',
      async (t) => {
        const page = drill.section('Go back to an older store', 'save', 'stop', 'first', 'others')
        await client.delete(VolumeSnapshot, { namespace: plain.name, name: 'gone' })
        await eventually('it is gone', async () => !(await snapshotStatus('gone')))
        await copied.standby()
        await keelson('volume', 'move', claimOf(plain))
        const storage = { resources: { requests: { storage: '96Mi' } } }
        await client.patch(PersistentVolumeClaim, copied.claimAt, { spec: storage })
        await eventually(
          'it has grown',
          async () => (await copied.claim()).status.capacity?.['storage'] === '96Mi',
        )
        for (const store of stores) await write(store, 'second')
        const [first, ...others] = site.hosts as [ChaosHost, ...ChaosHost[]]
        for (const host of site.hosts) await page.stop(host)
        await page.first(first, { FILE })
        for (const host of others) await page.others(host, { ADDRESS: first.machine.ip })
        for (const store of stores) {
          t.equal(await rowsOf(store), 'first second')
          const { points } = JSON.parse(
            await keelson('volume', 'points', claimOf(store), '--output=json'),
          )
          t.match(points[0], { kind: 'live', isNewest: true })
        }
        t.equal(
          (await copied.volume()).spec.capacity?.['storage'],
          '96Mi',
          'the volume keeps its size',
        )
        const gone = await eventually('the deleted snapshot has failed', async () => {
          const status = await snapshotStatus('gone')
          return status?.error && status
        })
        t.match(gone, { readyToUse: false, error: { message: 'has no snapshot' } })
        await eventually(
          'the other is ready',
          async () => (await snapshotStatus('kept'))?.readyToUse,
        )
        const handle = '{"spec":{"csi":{"volumeHandle":"other"}}}'
        await t.rejects(
          keelson('kubectl', 'patch', 'pv', (await plain.volume()).metadata.name, '-p', handle),
          /immutable after creation/,
          'only the recovery may point a PersistentVolume at other files',
        )
      },
    )

    await t.test(
      "losing a machine loses neither a claim's last backup nor a replica's newer files",
      async (t) => {
        const page = drill.section('Replace a dead machine', 'list', 'restore', 'remove')
        await keelson('settings', 'set', 'backup-keep=1')
        const last = await backUp()
        const replica = await copied.standby()
        const dead = await copied.host()
        await plain.deleteNamespace()
        await keelson('restore', 'namespace', plain.name, `--node=${dead.name}`, '--yes')
        await write(copied, 'third')
        await copied.copyHas(replica, 'rows', 'first\nsecond\nthird')
        await dead.cutPower()
        const host = drill.hostBut(dead)
        t.match(await eventually('the API answers', () => page.list(host)), dead.name)
        await copied.host(dead)
        await t.rejects(
          page.restore(host, { CLAIM: claimOf(copied) }),
          /has failed over to \S+, and needs no restore/,
        )
        t.equal(await rowsOf(copied), 'first second third')

        // Only the schedule prunes volumes. It has done so once the first backups of the other are
        // gone.
        const place = join(site.sharedDir, 'backups')
        await keelson('settings', 'set', 'backup-schedule=10s')
        await eventually('the schedule has pruned', async () => {
          const list = [
            'volume',
            'list',
            place,
            `--password-file=${join(site.sharedDir, 'password')}`,
          ]
          const lines = (await keelson(...list))
            .split('\n')
            .filter((line) => line.includes(claimOf(copied)))
          return !lines.some((line) => line.includes(last.slice(place.length + 1)))
        })
        t.notOk(
          readdirSync(place).some((name) => last.endsWith(name)),
          "the store's backup has expired",
        )
        t.match(await plain.verdict('status'), saysSaved(plain))
        await page.restore(host, { CLAIM: claimOf(plain) })
        await page.remove(host, { OLD: dead.name })
        // The removal revokes the test's certificate, if the dead machine has issued it.
        plain.client = await site.api(host)
        t.equal(await rowsOf(plain), 'first second')
      },
    )
  },
)
