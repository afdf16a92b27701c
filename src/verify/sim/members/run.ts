import { sleep, type Clock } from '../../../base/index.ts'
import { judgeRun } from '../../judge/judge-run.ts'
import { KEYS, readMember, recorded, type WatchRecording } from '../../workloads/index.ts'
import { isOk, type OperationRecord } from '../../judge/index.ts'
import { ObjectStorageWorkload } from '../../workloads/objects/index.ts'
import { divergenceReports } from './divergence-reports.ts'
import { driftOf, type MemberSimFaultKind } from './fault-kinds.ts'
import { SimBackups, type SimBackupPlan } from './sim-backups.ts'
import { RestoreJudge } from './restore-judge.ts'
import { SimMemberCluster, type SimMemberClusterOptions } from './sim-member-cluster.ts'
import { MemberFaultInjector, type MemberSimFaultOptions } from './member-fault-injector.ts'
import { MemberSimWorkload, type SimLoadPlan } from './member-sim-workload.ts'
import { NARROW_WRITE_WINDOW } from './neighbour-workload.ts'
import { MemberSimObserver } from './member-sim-observer.ts'
import type { RunningMember } from '../../../store/member/index.ts'
import { RpcError } from '../../../rpc/index.ts'
import { mayRepeat } from '../../../store/raft/transport/index.ts'
import { createWorld, type SimWorld } from '../sim-world.ts'

/** The options of one run of whole members. Times are virtual milliseconds. */
export interface MemberSimRunOptions extends Partial<SimMemberClusterOptions> {
  /** The number of members to add before the load starts. */
  readonly added?: number
  readonly lifeMs: number
  readonly load: SimLoadPlan
  readonly faults: MemberSimFaultOptions
  readonly backups?: SimBackupPlan
  readonly traceTraffic?: boolean
}

/** The result of one run. */
export interface MemberSimRunResult {
  readonly seed: number
  readonly records: readonly OperationRecord[]
  readonly revision: number
  readonly watchedEvents: number
  /** The number of members that were replaced. */
  readonly replaced: number
  /** The number of restores from the backup that were compared with the store. */
  readonly restores: number
  readonly faults: ReadonlyMap<MemberSimFaultKind, number>
  readonly events: number
  /** The total virtual time. `recoveryMs` is the part from healing until recovery. */
  readonly livedMs: number
  readonly recoveryMs: number
  /** The judges' findings. Empty if the run passed. */
  readonly violations: readonly string[]
  /** A digest of the whole trace, which shows whether two runs were identical. */
  readonly digest: string
  /** The trace lines. */
  readonly trace: readonly string[]
}

/**
 * The time after the last fault within which a write must succeed and all members agree. It allows
 * for restarts, two failed elections and a snapshot.
 */
const RECOVERY_MS = 15_000
/** The time allowed for clients to finish and for unrenewed leases to expire. */
const QUIET_MS = 60_000
/** The time allowed for lagging watches to catch up. */
const TOLD_MS = 30_000
/** Longer than any delay of the network. */
const STRAGGLER_MS = 2_000
const DEADLINE_MS = 10_000
const START_MS = 5_000
/** Two members that start together split one vote in ten, and each attempt takes up to 2 s. */
const FIRST_ELECTION_MS = 15_000
const TRACE_LINES = 1_000_000
/**
 * Three seeds of four treat the workloads' values as large: about half of all batches then go to
 * value files, which fill up and are reclaimed many times in a run.
 */
const SMALL_VALUES = { valueBytes: 64, appendBytes: 256, fileBytes: 8 * 1024, pendingWrites: 16 }

/**
 * Runs whole members, clients and watches under seeded faults, then heals the cluster and judges
 * the history. The same seed and options give the same trace. Throws SimFailure if the cluster does
 * not recover or a member breaks an invariant.
 */
export async function runMemberSeed(
  seed: number,
  options: MemberSimRunOptions,
): Promise<MemberSimRunResult> {
  const { added = 0, lifeMs, traceTraffic = false } = options
  const world = createWorld(seed, {
    traceTraffic,
    traceLinesMax: TRACE_LINES,
    mayStray: mayRepeat,
    ...(seed % 4 !== 0 && { valueLimits: SMALL_VALUES }),
  })
  const backups = options.backups && new SimBackups(world, options.backups)
  const cluster = new SimMemberCluster(world, {
    ...options,
    ...(options.load.workloads.includes('neighbours') && {
      settings: { ...options.settings, writeWindow: NARROW_WRITE_WINDOW },
    }),
    onStarted: (member, host) => backups?.start(member, host),
  })
  const restoreJudge = backups && new RestoreJudge(world, cluster)
  await world.runUntil(() => cluster.leader() !== undefined, FIRST_ELECTION_MS, 'the first leader')
  for (let more = 0; more < added; more++) await grow(world, cluster)
  const observer = new MemberSimObserver(world, cluster)
  const load = new MemberSimWorkload(world, cluster, options.load, ObjectStorageWorkload)
  const faults = new MemberFaultInjector(world, cluster, options.faults)
  await world.runFor(lifeMs)
  faults.heal()
  backups?.heal()
  const ended = load.end()
  const recovery = await recover(world, cluster, load)
  const evidence = await world.settle(ended, QUIET_MS, 'the clients to finish')
  // A put whose client has given up may still be on its way.
  if (options.load.workloads.includes('deadlines')) await world.runFor(STRAGGLER_MS)
  await world.runUntil(() => agreed(cluster) && noLeases(cluster), QUIET_MS, 'all leases to expire')
  const starved =
    load.neighbours &&
    (await world.settle(load.neighbours.contend(), QUIET_MS, 'the requests of the neighbours'))
  await world.settle(observer.hash(), QUIET_MS, "the members' hashes")
  await replayed(world, cluster, load)
  const revision = await watched(world, cluster, load)
  const { compactedAt, compactions, events } = evidence.archive
  const members = await Promise.all(
    cluster.names.map((name) => {
      const read = async () => {
        const found = await readMember(name, load.channel(name), revision, DEADLINE_MS, events)
        // A member that has just restarted serves reads before it has applied its log.
        if (found.revision < revision) throw new RpcError('Unavailable', `${name} is behind`)
        return { ...found, access: accessOf(cluster.member(name)) }
      }
      return world.settle(onceThere(world.clock, read), QUIET_MS, `the keys of ${name}`)
    }),
  )
  const objects =
    load.objects &&
    (await world.settle(load.objects.evidence(revision), QUIET_MS, 'the list of objects'))
  const isSaved = (): boolean =>
    backups?.isSavedBy(cluster.member(cluster.leader() ?? 'm1')) ?? true
  await world.runUntil(isSaved, QUIET_MS, "the leader's backup to save all changes")
  const ofRestores =
    restoreJudge && (await world.settle(restoreJudge.violations(backups), QUIET_MS, 'the restores'))
  const { records } = load
  const watches = load.tapes.map((tape) => tape.record(revision))
  const { hashes, revisions } = observer
  const judged = judgeRun({
    ...evidence,
    compactedAt,
    compactions,
    hashes,
    members,
    objects,
    records,
    revisions,
    recovery: { ...recovery, boundMs: RECOVERY_MS },
    watches,
    drift: driftOf(options.faults.kinds),
  })
  const trace = world.trace.recent(TRACE_LINES)
  return {
    seed,
    records,
    trace,
    revision,
    recoveryMs: recovery.agreedMs,
    violations: [
      ...judged.violations,
      ...divergenceReports(trace),
      ...observer.stamps.violations(records, faults.counts),
      ...(ofRestores ?? []),
      ...(starved ?? []),
    ],
    restores: restoreJudge?.restores ?? 0,
    replaced: load.turnover.replaced,
    watchedEvents: watches.reduce((sum, { deliveries }) => sum + deliveries.length, 0),
    faults: faults.counts,
    events: world.events,
    livedMs: world.clock.now(),
    digest: world.trace.digest(),
  }
}

/** Adds a member and waits until it is a voter. */
async function grow(world: SimWorld, cluster: SimMemberCluster): Promise<void> {
  const name = `m${cluster.names.length + 1}`
  const request = { type: 'add', peerURLs: [cluster.peerUrl(name)], isLearner: false } as const
  const changed = cluster.member('m1')?.changeMembers(request, new AbortController().signal)
  await world.settle(Promise.resolve(changed), START_MS, `the addition of ${name}`)
  cluster.join(name)
  await world.runUntil(() => cluster.settled, START_MS, `${name} to become a voter`)
}

/** Measures the recovery times. Waits beyond the limit, which a judge checks. */
async function recover(world: SimWorld, cluster: SimMemberCluster, load: MemberSimWorkload) {
  const healedAt = world.clock.now()
  await world.settle(lastPut(load, 'chaos/end'), QUIET_MS, 'a put after the last fault')
  const servedMs = world.clock.now() - healedAt
  await world.runUntil(() => agreed(cluster), QUIET_MS, 'all members to run at one revision')
  return { servedMs, agreedMs: world.clock.now() - healedAt }
}

/**
 * A member that has just restarted is behind until it has applied its log, and alone it agrees with
 * itself. If it stays behind an acknowledged write, the judges report that.
 */
async function replayed(
  world: SimWorld,
  cluster: SimMemberCluster,
  load: MemberSimWorkload,
): Promise<void> {
  const seen = load.records
    .filter(isOk)
    .reduce((most, one) => Math.max(most, one.outcome.revision), 0)
  const end = world.clock.now() + RECOVERY_MS
  const isOver = (): boolean =>
    (cluster.member('m1')?.store.revision ?? 0) >= seen || world.clock.now() >= end
  if (!isOver()) await world.runUntil(isOver, QUIET_MS, 'the first member to apply its log')
}

/**
 * Waits until every watch has delivered the final revision, and returns it. As in etcd, a stream
 * gets no progress notification while one of its watches starts in the future. That happens if the
 * shared watches resume at different revisions, and one more write resolves it.
 */
async function watched(
  world: SimWorld,
  cluster: SimMemberCluster,
  load: MemberSimWorkload,
): Promise<number> {
  const revision = cluster.member('m1')?.store.revision ?? 0
  const isTold = (tape: WatchRecording): boolean => tape.outrun || tape.passed >= revision
  const told = (): boolean => load.tapes.every(isTold)
  const end = world.clock.now() + TOLD_MS
  const mayBeHeld = (): boolean =>
    world.clock.now() >= end &&
    load.sharedTapes.some(isTold) &&
    load.tapes.every((tape) => isTold(tape) || load.sharedTapes.includes(tape))
  await world.runUntil(
    () => told() || mayBeHeld(),
    QUIET_MS,
    `the watches to reach revision ${revision}`,
  )
  if (told()) return revision
  await world.settle(lastPut(load, KEYS[0]), QUIET_MS, 'a put that wakes the watches')
  await world.runUntil(() => agreed(cluster), QUIET_MS, 'all members to run at one revision')
  return watched(world, cluster, load)
}

/** Retries a recorded put until it succeeds, which shows that the healed cluster serves. */
async function lastPut(load: MemberSimWorkload, key: string): Promise<void> {
  const client = load.connect()
  const { context } = load
  for (;;) {
    const id = context.nextId()
    const operation = { type: 'put', key, value: `v${id}` } as const
    if (isOk(await recorded(0, id, client, operation, {}, context))) return
    await sleep(context.clock, 100)
  }
}

/** Retries while a member is unavailable: it may find earlier damage only now and repair it. */
async function onceThere<Answer>(clock: Clock, ask: () => Promise<Answer>): Promise<Answer> {
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== 'Unavailable') throw error
    }
    await sleep(clock, 100)
  }
}

/** A member's auth state, one line per user or role. */
function accessOf(member: RunningMember | undefined): readonly string[] {
  if (member === undefined) throw new RpcError('Unavailable', 'the member has just stopped')
  const { auth } = member
  const { enabled, revision } = auth
  const lines = [{ enabled, revision }, ...auth.users(), ...auth.roles()]
  return lines.map((line) => JSON.stringify(line))
}

/** Whether all members are running and have the same store and auth revisions. */
function agreed(cluster: SimMemberCluster): boolean {
  const members = cluster.names.map((name) => cluster.member(name))
  const [first] = members
  return members.every(
    (member) =>
      member !== undefined &&
      member.store.revision === first?.store.revision &&
      member.auth.revision === first.auth.revision,
  )
}

function noLeases(cluster: SimMemberCluster): boolean {
  return cluster.names.every((name) => cluster.member(name)?.lessor.size === 0)
}
