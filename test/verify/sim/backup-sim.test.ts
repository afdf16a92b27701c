// The continuous backup of whole members on virtual time, under one chosen fault at a time.
import { test } from 'tap'
import { ArchiveError, surveyBackups } from '../../../src/store/backup/archive/index.ts'
import { ChangeArchive, takeSnapshot } from '../../../src/store/backup/changes/index.ts'
import { LeaderBackups } from '../../../src/store/backup/schedule/index.ts'
import { aroundStore, DiskError, latin1ToBytes, sleep } from '../../../src/base/index.ts'
import type { MemberDataDisk } from '../../../src/base/index.ts'
import type { ProposedRequest } from '../../../src/store/member/index.ts'
import { STORAGE_VERSION } from '../../../src/store/server/index.ts'
import { createWorld } from '../../../src/verify/sim/index.ts'
import { SimBackups } from '../../../src/verify/sim/members/sim-backups.ts'
import { MemoryBucket } from '../../../src/verify/sim/members/memory-bucket.ts'
import { SimMemberCluster } from '../../../src/verify/sim/members/sim-member-cluster.ts'
import { restoredState, RestoreJudge } from '../../../src/verify/sim/members/restore-judge.ts'
import { present } from '../../harness/values.ts'

const SNAPSHOT_MS = 600_000
const { signal: NEVER } = new AbortController()

/** Commands for the present leader. */
function leaderOf(cluster: SimMemberCluster) {
  const leader = () => present(cluster.member(present(cluster.leader())))
  const propose = async (request: ProposedRequest) => leader().propose(request, NEVER)
  const put = (value: string, lease = 0n) =>
    propose({ put: { key: latin1ToBytes(`key${lease}`), value: latin1ToBytes(value), lease } })
  return { leader, propose, put }
}

async function start(members: number) {
  const world = createWorld(1)
  const files = new Map<string, Buffer>()
  const faults = { isAbsent: false, damaged: undefined as MemberDataDisk | undefined }
  const running = new Map<string, LeaderBackups>()
  const disks: MemberDataDisk[] = []
  const cluster = new SimMemberCluster(world, {
    members,
    throughDisk: (disk) => {
      disks.push(disk)
      return withDamagedViews(disk, () => faults.damaged === disk)
    },
    onStarted: (member, { clock, log, name }) => {
      const place = new MemoryBucket(files, async (effect) => {
        await sleep(clock, 5)
        if (faults.isAbsent) throw new ArchiveError('unreachable', 'the bucket is absent')
        return effect()
      })
      const backups = new LeaderBackups({
        member,
        clock,
        log,
        schedule: { next: (last) => last + SNAPSHOT_MS, longestGapMs: SNAPSHOT_MS },
        last: { time: 0, bytes: 0 },
        changes: { archive: new ChangeArchive(place, async () => undefined), intervalMs: 500 },
        storageVersion: STORAGE_VERSION,
        survey: (now, verified) => surveyBackups(place, now, verified),
        take: (order, snapshot, signal) =>
          takeSnapshot(place, { ...order, keep: 0, keysDir: undefined }, snapshot, signal),
        remember: async () => {},
      })
      running.set(name, backups)
    },
  })
  const { leader, propose, put } = leaderOf(cluster)
  const unsavedMs = (): number => Math.max(...running.values().map((one) => one.unsavedMs()))
  const untilSaved = () => world.runUntil(() => cluster.leader() !== undefined && unsavedMs() === 0)
  await world.runFor(5000)
  await untilSaved()
  const write = async (value: string): Promise<number> => {
    await world.settle(put(value))
    return leader().store.revision
  }
  const compact = (revision: number) => world.settle(propose({ compaction: { revision } }))
  const restore = (revision?: number) =>
    world.settle(restoredState(new MemoryBucket(files), revision, world.clock))
  const all = () => cluster.names.map((name) => present(cluster.member(name)))
  const tools = { write, compact, restore, unsavedMs, untilSaved, leader, all }
  return { world, cluster, files, faults, disks, ...tools }
}

/** Only reads of a pinned state fail, so that the scrubber finds nothing. */
function withDamagedViews(disk: MemberDataDisk, isDamaged: () => boolean): MemberDataDisk {
  const open: MemberDataDisk['open'] = async (path) => {
    const store = await disk.open(path)
    return aroundStore(store, {
      snapshot: () => {
        const view = store.snapshot()
        const scan: typeof view.scan = async function* (range) {
          if (isDamaged()) throw new DiskError('damaged', 'a record is unreadable')
          yield* view.scan(range)
        }
        return { scan, close: () => view.close() }
      },
    })
  }
  return {
    open,
    exists: (path) => disk.exists(path),
    list: (path) => disk.list(path),
    remove: (path) => disk.remove(path),
    readFile: (path) => disk.readFile(path),
    writeFile: (path, bytes) => disk.writeFile(path, bytes),
    freeBytes: () => disk.freeBytes(),
  }
}

void test('a new leader saves the changes that were compacted while the place failed', async (t) => {
  const { world, faults, write, compact, restore, untilSaved, leader, all } = await start(3)
  faults.isAbsent = true
  const wanted = await write('wanted')
  await write('later')
  await compact(await write('still later'))
  await world.runFor(3000)
  await world.settle(leader().resign())
  await world.runFor(1000)
  faults.isAbsent = false
  await untilSaved()
  t.match((await restore(wanted)).keys, 'wanted')
  await world.runFor(500)
  t.ok(
    all().every(({ store }) => store.keptRevision === store.compactRevision),
    'all members go on with the compaction once the changes are saved',
  )
})

void test('followers hold a compaction back for only a minute while the place fails', async (t) => {
  const { world, faults, write, compact, leader, all } = await start(3)
  faults.isAbsent = true
  await write('unsaved')
  const revision = await write('later')
  await compact(revision)
  await world.runFor(40_000)
  t.ok(all().every(({ store }) => store.keptRevision < revision))
  await world.settle(leader().resign())
  await world.runFor(25_000)
  t.ok(all().every(({ store }) => store.keptRevision === revision))
})

void test('the unsaved time never falls below the truth when the leader changes', async (t) => {
  const { world, cluster, faults, write, unsavedMs } = await start(3)
  await world.runFor(30_000)
  faults.isAbsent = true
  await write('unsaved')
  const since = world.clock.now()
  await world.runFor(10_000)
  const errors: number[] = []
  const old = cluster.leader()
  await world.settle(present(cluster.member(present(old))).resign())
  for (let step = 0; step < 200; step++) {
    errors.push(unsavedMs() - (world.clock.now() - since))
    await world.runFor(5)
  }
  t.not(cluster.leader(), old)
  t.ok(Math.min(...errors) > -100 && Math.max(...errors) < 100, `off by ${errors[0]} ms`)
})

void test('a leader whose backup meets damage reports it, and another takes the backup', async (t) => {
  // With two members the repair has to wait, because the quorum needs both.
  const { world, cluster, files, faults, disks } = await start(2)
  const damaged = present(cluster.leader())
  faults.damaged = disks[cluster.names.indexOf(damaged)]
  for (const name of [...files.keys()]) files.delete(name)
  await world.settle(leaderOf(cluster).put('value'))
  await world.runUntil(() => files.keys().some((name) => name.endsWith('.db')))
  t.not(cluster.leader(), damaged)
  t.match(world.trace.recent(1000).join('\n'), `${damaged} error: found damage`)
})

void test('the judge of restores allows for a lease that lives between two of its looks', async (t) => {
  const world = createWorld(1)
  const plan = { changesMs: 500, snapshotMs: SNAPSHOT_MS, keep: 0, faultEveryMs: 1000 }
  const backups = new SimBackups(world, plan)
  backups.heal()
  const cluster = new SimMemberCluster(world, {
    members: 1,
    onStarted: (member, host) => backups.start(member, host),
  })
  const judge = new RestoreJudge(world, cluster)
  const { leader, propose, put } = leaderOf(cluster)
  await world.runFor(5000)
  const grant = propose({ leaseGrant: { ID: 7n, TTL: 60 } })
  await world.settle(Promise.all([grant, put('value', 7n), propose({ leaseRevoke: { ID: 7n } })]))
  await world.runUntil(() => backups.isSavedBy(leader()))
  t.same(await world.settle(judge.violations(backups)), [])
  t.ok(judge.restores > 1)
})

void test('a timeout of the simulator names what it waited for', async (t) => {
  const waiting = createWorld(1).settle(new Promise(() => {}), 100, 'the backup')
  await t.rejects(waiting, /waited 100 ms in vain for the backup/)
})
