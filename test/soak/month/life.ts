// One simulated cluster with etcd's default timing, for days on end. The first member never
// restarts, so its timers and counters pass 2^31 ms, and whatever it leaks stays.
import { mayRepeat } from '../../../src/store/raft/transport/index.ts'
import {
  createWorld,
  divergenceReports,
  SimMemberCluster,
  type MemberSimFaultKind,
  type SimWorld,
} from '../../../src/verify/sim/index.ts'
import { SimBackups } from '../../../src/verify/sim/members/sim-backups.ts'
import { MemoryBucket } from '../../../src/verify/sim/members/memory-bucket.ts'
import { CLIENTS } from '../../../src/verify/sim/members/fault-kinds.ts'
import { MemberFaultInjector } from '../../../src/verify/sim/members/member-fault-injector.ts'
import { restoredState } from '../../../src/verify/sim/members/restore-judge.ts'
import { keysOfMember } from '../../../src/verify/sim/members/store-states.ts'
import { LongLifeUsers } from './users.ts'

export interface LifeOptions {
  readonly seed: number
  readonly days: number
  /** All schedules of the life scale with this, so that a test can have short days. */
  readonly dayMs: number
}

export interface DayReport {
  readonly day: number
  readonly writes: number
  readonly faults: number
  readonly revision: number
  readonly term: number
  readonly violations: readonly string[]
}

/** None of these ends a process. */
const STORM_FAULTS: readonly MemberSimFaultKind[] = [
  'pause',
  'isolate',
  'mute',
  'deafen',
  'splitPair',
  'strand',
  'flap',
  'slowNetwork',
  'lossyNetwork',
  'strayFrames',
  'slowDisk',
  'drift',
  'wallJump',
]
const STORM_MS = 60_000
/** Time for a member to catch up, and for the visitors' leases to expire. */
const CALM_MS = 120_000
const TRACE_LINES = 100_000
/** Several restarted members may lead in turn, and each may lose the time since a checkpoint. */
const CHECKPOINTS_LATE_MAX = 3

/** Yields at the end of each day, when the cluster is at rest. */
export async function* liveDays({ seed, days, dayMs }: LifeOptions): AsyncGenerator<DayReport> {
  const hourMs = dayMs / 24
  const world = createWorld(seed, { traceLinesMax: TRACE_LINES, mayStray: mayRepeat })
  const backupPlan = {
    changesMs: 10_000,
    snapshotMs: 6 * hourMs,
    keep: 4,
    faultEveryMs: hourMs / 6,
  }
  const backups = new SimBackups(world, backupPlan)
  const cluster = new SimMemberCluster(world, {
    // The log is truncated several times a day.
    snapshotCount: Math.ceil(dayMs / 20_000),
    snapshotCatchupEntries: Math.ceil(dayMs / 200_000),
    settings: { autoCompaction: { mode: 'periodic', retention: hourMs }, corruptCheckMs: hourMs },
    onStarted: (member, host) => backups.start(member, host),
  })
  await world.runUntil(() => cluster.leader() !== undefined)
  const firstMember = cluster.member('m1')
  const clients = world.addMember(CLIENTS)
  clients.start(() => {})
  const users = new LongLifeUsers(clients.host, cluster)
  const longLeaseMs = (Math.floor(days * 0.85) + 0.5) * dayMs
  await world.settle(users.begin(Math.round(longLeaseMs / 1000)))

  for (let day = 1; day <= days; day++) {
    const working = users.work(day * dayMs - CALM_MS)
    const faults = await storm(world, cluster)
    // On every sixth day the outage outlasts the log, so the member needs a snapshot.
    const isLongOutage = day % 6 === 0
    await outage(world, cluster, day % 2 === 0 ? 'm2' : 'm3', (isLongOutage ? 12 : 1) * hourMs)
    await world.settle(working, dayMs)
    await world.runFor(CALM_MS)

    const lines = world.trace.take()
    const violations = [
      ...users.violations.splice(0),
      ...divergenceReports(lines),
      ...(lines.length < TRACE_LINES ? [] : ['the trace has lost lines of this day']),
      ...(isLongOutage && !lines.some((line) => line.includes('applied snapshot'))
        ? ['the long outage has caused no snapshot']
        : []),
      ...(users.hasWatchedAll ? [] : ['the watch lacks writes']),
      ...(cluster.member('m1') === firstMember ? [] : ['m1 has restarted']),
      ...(await leaseViolations(world, users)),
      ...longLeaseViolations(longLeaseMs, users.longLeaseEndMs, world.clock.now()),
      ...(await copyViolations(world, cluster, backups, dayMs)),
    ]
    backups.earlier.length = 0
    const { revision = 0 } = firstMember?.store ?? {}
    yield {
      day,
      writes: users.writes,
      faults,
      revision,
      term: firstMember?.term() ?? 0,
      violations,
    }
  }
}

/** Resolves with the number of faults. */
async function storm(world: SimWorld, cluster: SimMemberCluster): Promise<number> {
  const plan = { kinds: STORM_FAULTS, everyMs: 2_500, lastsMs: 8_000 }
  const injector = new MemberFaultInjector(world, cluster, plan)
  await world.runFor(STORM_MS)
  injector.heal()
  return [...injector.counts.values()].reduce((sum, count) => sum + count, 0)
}

async function outage(
  world: SimWorld,
  cluster: SimMemberCluster,
  name: string,
  lastsMs: number,
): Promise<void> {
  cluster.crash(name)
  await world.runFor(lastsMs)
  cluster.process(name).restart()
}

async function leaseViolations(world: SimWorld, { client }: LongLifeUsers): Promise<string[]> {
  const held = await world.settle(client.get('lease/held'))
  const visitors = await world.settle(client.getPrefix('visitor/'))
  const outlived = visitors.kvs.map(({ keyText }) => `${keyText} has outlived its lease`)
  return held === undefined ? ['the renewed lease has expired', ...outlived] : outlived
}

/** A leader that has restarted counts a lease's last checkpoint from its election. */
function longLeaseViolations(dueMs: number, endMs: number | undefined, nowMs: number): string[] {
  const lateMs = (endMs ?? nowMs) - dueMs
  if (endMs !== undefined && lateMs < 0) return [`the long lease has expired ${-lateMs} ms early`]
  const lateMsMax = CHECKPOINTS_LATE_MAX * Math.min(dueMs / 10, 3_600_000)
  return lateMs > lateMsMax ? [`the long lease has outlived its TTL by ${lateMs} ms`] : []
}

/** Each member must have the same keys as a restore of the continuous backup. */
async function copyViolations(
  world: SimWorld,
  cluster: SimMemberCluster,
  backups: SimBackups,
  limitMs: number,
): Promise<string[]> {
  const leader = () => cluster.member(cluster.leader() ?? 'm1')
  await world.runUntil(() => backups.isSavedBy(leader()), limitMs)
  const copies = cluster.names.map((name) => {
    const member = cluster.member(name)
    return { name, keys: member && keysOfMember(member) }
  })
  const bucket = new MemoryBucket(new Map(backups.files))
  const { keys } = await world.settle(restoredState(bucket, undefined, world.clock))
  return copies.flatMap((copy) =>
    copy.keys === keys ? [] : `${copy.name} differs from the backup`,
  )
}
