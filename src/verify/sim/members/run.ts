import { sleep, type Clock } from '../../../base/index.ts'
import { judgeRun } from '../../judge/judge-run.ts'
import { KEYS, readMember, recorded, type WatchTape } from '../../workloads/index.ts'
import { isOk, type OperationRecord } from '../../judge/index.ts'
import { driftOf, type MemberFault } from './fault-kinds.ts'
import { MemberCluster, type MemberClusterOptions } from './cluster.ts'
import { MemberFaults, type FaultPlan } from './faults.ts'
import { MemberLoad, type LoadPlan } from './load.ts'
import { MemberObserver } from './observer.ts'
import type { RunningMember } from '../../../member/index.ts'
import { RpcError } from '../../../rpc/index.ts'
import { mayRepeat } from '../../../raft/transport/index.ts'
import { createWorld, type World } from '../world.ts'

/** One life of whole members under clients and faults. Times are virtual milliseconds. */
export interface MemberRunOptions extends Partial<MemberClusterOptions> {
  /** So many more members are added before anything else happens. */
  readonly added?: number
  readonly lifeMs: number
  readonly load: LoadPlan
  readonly faults: FaultPlan
  readonly traceTraffic?: boolean
}

/** How it went. */
export interface MemberRunResult {
  readonly seed: number
  readonly records: readonly OperationRecord[]
  readonly revision: number
  readonly watchedEvents: number
  /** Members that gave their place to new ones. */
  readonly replaced: number
  readonly faults: ReadonlyMap<MemberFault, number>
  readonly events: number
  /** All of the virtual time, and what of it passed until the cluster was back at work. */
  readonly livedMs: number
  readonly recoveryMs: number
  /** What the judges say; empty when all is well. */
  readonly violations: readonly string[]
  /** Of the world's whole history: two runs with equal digests did the same, byte for byte. */
  readonly digest: string
  /** Every line of it. */
  readonly trace: readonly string[]
}

/**
 * After the last fault a write succeeds and all members agree within this: time for members that
 * ended to be started again, for an election that fails twice, and for a snapshot.
 */
const RECOVERY_MS = 15_000
/** What clients had begun, and leases that nobody renews, end within this. */
const QUIET_MS = 60_000
/** Watches that are behind have caught up by then. */
const TOLD_MS = 30_000
const DEADLINE_MS = 10_000
const START_MS = 5_000
const TRACE_LINES = 1_000_000

/**
 * Runs whole members, clients and watches on a simulated world under seeded faults, then heals it
 * and asks the judges. The same seed and options give the same trace, byte for byte. Throws a
 * SimFailure where the members do not recover, or one breaks an invariant.
 */
export async function runMemberSeed(
  seed: number,
  options: MemberRunOptions,
): Promise<MemberRunResult> {
  const { added = 0, lifeMs, traceTraffic = false } = options
  const world = createWorld(seed, {
    traceTraffic,
    traceLinesMax: TRACE_LINES,
    mayStray: mayRepeat,
  })
  const cluster = new MemberCluster(world, options)
  await world.runUntil(() => cluster.leader() !== undefined, START_MS)
  for (let more = 0; more < added; more++) await grow(world, cluster)
  const observer = new MemberObserver(world, cluster)
  const load = new MemberLoad(world, cluster, options.load)
  const faults = new MemberFaults(world, cluster, options.faults)
  await world.runFor(lifeMs)
  faults.heal()
  const ended = load.end()
  const recovery = await recover(world, cluster, load)
  const evidence = await world.settle(ended, QUIET_MS)
  await world.runUntil(() => agreed(cluster) && noLeases(cluster), QUIET_MS)
  await world.settle(observer.hash(), QUIET_MS)
  const revision = await watched(world, cluster, load)
  const { compactedAt, compactions, events } = evidence.archive
  const access = (name: string) => accessOf(cluster.member(name)?.auth)
  const members = await Promise.all(
    cluster.names.map((name) => {
      const read = () => readMember(name, load.channel(name), revision, DEADLINE_MS, events)
      const state = world.settle(onceThere(world.clock, read), QUIET_MS)
      return state.then((found) => ({ ...found, access: access(name) }))
    }),
  )
  const objects = load.objects && (await world.settle(load.objects.evidence(revision), QUIET_MS))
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
    violations: [...judged.violations, ...accusations(trace)],
    replaced: load.turnover.replaced,
    watchedEvents: watches.reduce((sum, { deliveries }) => sum + deliveries.length, 0),
    faults: faults.counts,
    events: world.events,
    livedMs: world.clock.now(),
    digest: world.trace.digest(),
  }
}

/** No fault makes members differ, and who is told so mends itself before any judge could see it. */
function accusations(trace: readonly string[]): readonly string[] {
  return trace.filter((line) => line.includes(' of the members differ'))
}

/** Adds a member, and waits until it has its vote. */
async function grow(world: World, cluster: MemberCluster): Promise<void> {
  const name = `m${cluster.names.length + 1}`
  const wish = { type: 'add', peerURLs: [cluster.peerUrl(name)], isLearner: false } as const
  const changed = cluster.member('m1')?.changeMembers(wish, new AbortController().signal)
  await world.settle(Promise.resolve(changed), START_MS)
  cluster.join(name)
  await world.runUntil(() => cluster.settled, START_MS)
}

/** Waits for it longer than it may take. */
async function recover(world: World, cluster: MemberCluster, load: MemberLoad) {
  const healedAt = world.clock.now()
  await world.settle(lastPut(load, 'chaos/end'), QUIET_MS)
  const servedMs = world.clock.now() - healedAt
  await world.runUntil(() => agreed(cluster), QUIET_MS)
  return { servedMs, agreedMs: world.clock.now() - healedAt }
}

/**
 * Waits until every watch was told of all that was written; answers the revision. A stream hears of
 * no progress while one of its watches is yet to begin (etcd). So where one was told more than the
 * other when their stream ended, both are told with the next write.
 */
async function watched(world: World, cluster: MemberCluster, load: MemberLoad): Promise<number> {
  const revision = cluster.member('m1')?.store.revision ?? 0
  const isTold = (tape: WatchTape): boolean => tape.outrun || tape.passed >= revision
  const told = (): boolean => load.tapes.every(isTold)
  const end = world.clock.now() + TOLD_MS
  const mayBeHeld = (): boolean =>
    world.clock.now() >= end &&
    load.sharedTapes.some(isTold) &&
    load.tapes.every((tape) => isTold(tape) || load.sharedTapes.includes(tape))
  await world.runUntil(() => told() || mayBeHeld(), QUIET_MS)
  if (told()) return revision
  await world.settle(lastPut(load, KEYS[0]), QUIET_MS)
  await world.runUntil(() => agreed(cluster), QUIET_MS)
  return watched(world, cluster, load)
}

/** One more put, recorded as all others, shows that the healed cluster serves. */
async function lastPut(load: MemberLoad, key: string): Promise<void> {
  const client = load.connect()
  const { context } = load
  for (;;) {
    const id = context.nextId()
    const operation = { type: 'put', key, value: `v${id}` } as const
    if (isOk(await recorded(0, id, client, operation, {}, context))) return
    await sleep(context.clock, 100)
  }
}

/** Who meets damage of earlier only now is away for a moment, to be renewed. */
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

/** What a member knows of users and roles, a line each. */
function accessOf(auth: RunningMember['auth'] | undefined): readonly string[] {
  if (auth === undefined) return []
  const { enabled, revision } = auth
  const lines = [{ enabled, revision }, ...auth.users(), ...auth.roles()]
  return lines.map((line) => JSON.stringify(line))
}

/** Whether all run, and have come to the same revision of keys, and of users and roles. */
function agreed(cluster: MemberCluster): boolean {
  const members = cluster.names.map((name) => cluster.member(name))
  const [first] = members
  return members.every(
    (member) =>
      member !== undefined &&
      member.store.revision === first?.store.revision &&
      member.auth.revision === first.auth.revision,
  )
}

function noLeases(cluster: MemberCluster): boolean {
  return cluster.names.every((name) => cluster.member(name)?.lessor.size === 0)
}
