import { seededRandom, type Clock } from '../../base/index.ts'
import {
  type HistoryStart,
  type WonLockOrElection,
  type LeaseWorkloadRecord,
  type ElectionObserverRecord,
  type OperationRecord,
} from '../judge/index.ts'
import type { AccessEvidence } from '../judge/run-evidence.ts'
import {
  runCompactions,
  runContender,
  runDeadlineWriter,
  runFlood,
  runLargePuts,
  runLeases,
  runObserver,
  runPermissions,
  runUser,
  USERS,
  type AuthWorkloadUser,
  type CompactedHistoryArchive,
  type SharedAccessLeases,
  type WorkloadContext,
} from '../workloads/index.ts'
import type { ChaosCluster } from './chaos-cluster.ts'
import { CLIENTS_MAX, COMPACT_EVERY_MS, SIDE_THINK_MS } from './limits.ts'
import { RawHttp2PutClient } from './raw-http2-put-client.ts'

const LEASE_HOLDERS = 6
const CONTENDERS = 3
const DEADLINE_WRITERS = 3
/** Above the numbers of all other clients. */
const FLOOD_CLIENT = 2 * CLIENTS_MAX

/** The records of the lease, lock, observer, compaction and access workloads. */
export interface SideWorkloadEvidence extends CompactedHistoryArchive {
  readonly leases: readonly LeaseWorkloadRecord[]
  readonly claims: readonly WonLockOrElection[]
  readonly observers: readonly ElectionObserverRecord[]
  readonly access: AccessEvidence
}

/** Runs the workloads other than plain key-value operations until `signal` aborts. */
export async function runSideLoads(
  cluster: ChaosCluster,
  seed: number,
  shared: WorkloadContext,
  signal: AbortSignal,
): Promise<SideWorkloadEvidence> {
  const context = sideContext(shared, signal)
  let last = CLIENTS_MAX
  const seat = (user?: string) => {
    const number = (last += 1)
    const own = seed * 1000 + number
    return { number, client: cluster.client(own, cluster.urls, user), random: seededRandom(own) }
  }
  const holding = Array.from({ length: LEASE_HOLDERS }, () => seat()).map(
    ({ client, number, random }) => {
      // Some renewers use a single member, and keep retrying it while it is unresponsive.
      const renewer = number % 2 === 0 ? client : cluster.client(seed, [cluster.anyUrl(random)])
      return runLeases(number, { client, renewer }, random, context, signal)
    },
  )
  const contending = Array.from({ length: CONTENDERS }, () => seat()).map(
    ({ client, number, random }) => runContender(number, client, random, context, signal),
  )
  const { client, random } = seat()
  const large = seat()
  const openChannel = () => cluster.channel(random.below(cluster.urls.length))
  // Those writers do not log in, and count on a margin that etcd does not leave.
  const testsDeadlines = !cluster.auth && shared.sparesEtcd !== true
  const [leases, claims, observer, archive, access] = await Promise.all([
    Promise.all(holding),
    Promise.all(contending),
    runObserver(seat().client, signal),
    runCompactions({ client, openChannel }, random, context, COMPACT_EVERY_MS, signal),
    cluster.auth ? runAccess(seat, shared, signal) : { records: [], terms: [] },
    testsDeadlines ? runDeadlineWriters(cluster.urls, seat, context, signal) : undefined,
    runLargePuts(large.number, large.client, large.random, context, signal),
  ])
  return { ...archive, access, leases: leases.flat(), claims: claims.flat(), observers: [observer] }
}

/** Floods the store once in the first half of a round of `seconds`, and returns the puts. */
export function floodOnce(
  cluster: ChaosCluster,
  { seconds, seed }: { readonly seconds: number; readonly seed: number },
  start: HistoryStart,
  shared: WorkloadContext,
  signal: AbortSignal,
): Promise<readonly OperationRecord[]> {
  const random = seededRandom(seed * 1000 + FLOOD_CLIENT)
  const plan = {
    number: FLOOD_CLIENT,
    withinMs: seconds * 500,
    keysBefore: start.kvs.length,
    connect: () => cluster.client(random.below(1_000_000)),
  }
  return runFlood(plan, random, sideContext(shared, signal), signal)
}

async function runDeadlineWriters(
  urls: readonly string[],
  seat: () => Pick<AuthWorkloadUser, 'number' | 'random'>,
  context: WorkloadContext,
  signal: AbortSignal,
): Promise<void> {
  const sessions = urls.map((url) => new RawHttp2PutClient(url))
  const members = sessions.map(({ send }) => send)
  const writers = Array.from({ length: DEADLINE_WRITERS }, () => {
    const { number, random } = seat()
    return runDeadlineWriter(number, members, random, context, signal)
  })
  try {
    await Promise.all(writers)
  } finally {
    for (const session of sessions) session.close()
  }
}

/** Runs users whose permissions change while they make requests. */
async function runAccess(
  seat: (user?: string) => Pick<AuthWorkloadUser, 'client' | 'number' | 'random'>,
  shared: WorkloadContext,
  signal: AbortSignal,
): Promise<AccessEvidence> {
  const context = sideContext(shared, signal)
  const leases: SharedAccessLeases = []
  const users = USERS.map((user) => runUser({ ...seat(user), user, context }, leases, signal))
  // Permissions keep changing until the last user has stopped.
  const gone = new AbortController()
  const { client, random } = seat()
  const [records, terms] = await Promise.all([
    Promise.all(users).finally(() => gone.abort()),
    runPermissions(client, random, sideContext(shared, gone.signal), gone.signal),
  ])
  return { records: records.flat(), terms }
}

function sideContext(shared: WorkloadContext, signal: AbortSignal): WorkloadContext {
  return { ...shared, thinkMs: SIDE_THINK_MS, clock: hurried(shared.clock, signal) }
}

/** A clock whose timers all fire once `signal` aborts, so that the run ends without delay. */
function hurried(clock: Clock, signal: AbortSignal): Clock {
  return {
    ...clock,
    after(ms, act) {
      const cancel = (): void => {
        timer.cancel()
        signal.removeEventListener('abort', fire)
      }
      const fire = (): void => {
        cancel()
        act()
      }
      const timer = clock.after(signal.aborted ? 0 : ms, fire)
      signal.addEventListener('abort', fire)
      return { cancel }
    },
  }
}
