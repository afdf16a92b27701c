import { setMaxListeners } from 'node:events'
import {
  errorText,
  sleep,
  type Clock,
  type Timer,
  timeLimit,
  unlessAborted,
} from '../../base/index.ts'
import type { KubeComponentDeps } from './cache/informers.ts'
import { LeaderElectionLease, type LeaderElectionCandidate } from './leader-election-lease.ts'
import type { LeaderElectionTerm } from './transport.ts'

const RENEW_MS = 3000
/** A timer may fire a little early, which must not cause a second renewal. */
const TIMER_SLACK_MS = 50
/** A leader that has not renewed for this long stops, before another candidate may take over. */
const RENEW_DEADLINE_MS = 10_000
const RETRY_MS = 1000
/** A request that hangs must not use up the time for another. */
const ATTEMPT_MS = 5000
const RELEASE_MS = 1000
/** A leader that lost its Lease takes none early for this long, lest overload cause a storm. */
const CAUTION_MS = 60_000

/** The work of a leader. It writes through `client.during`, so that the term fences its writes. */
export type ElectedLeaderTask = (leading: AbortSignal, term: LeaderElectionTerm) => Promise<void>

/**
 * Runs `work` while this process holds a Lease in kube-system, as Kubernetes' components do. The
 * signal passed to `work` aborts when the Lease is lost, and the process then competes for it again
 * with its caches intact. Resolves, with the Lease released, when the signal aborts.
 */
export async function whileLeading(
  deps: KubeComponentDeps,
  candidacy: LeaderElectionCandidate,
  work: ElectedLeaderTask,
): Promise<void> {
  const { clock, random, informers, signal } = deps
  const log = deps.log.with({ lease: candidacy.name })
  const lease = new LeaderElectionLease(deps, candidacy)
  let isFailing = false
  let isWaiting = false
  let lostAt = -Infinity
  let pause = new AbortController()
  signal.addEventListener('abort', () => pause.abort(), { once: true })
  candidacy.standby?.onGone((isGone) => {
    if (clock.now() - lostAt < CAUTION_MS) return
    const earlier = lease.isGone
    lease.isGone = (holder) => isGone(holder) || earlier?.(holder) === true
    pause.abort()
  })
  while (!signal.aborted) {
    pause = new AbortController()
    const askedAt = clock.now()
    const outcome = await within(clock, ATTEMPT_MS, lease.hold())
    if (outcome instanceof Error && !isFailing && !signal.aborted) {
      log.warn('cannot reach the Lease; retrying', { error: outcome.message })
    }
    isFailing = outcome instanceof Error
    if (outcome === false && !isWaiting) log.info('another process holds the Lease; waiting for it')
    if (!isFailing) isWaiting = outcome === false
    if (outcome === false || outcome instanceof Error) {
      await sleep(clock, RETRY_MS * (1 + random.next()), pause.signal).catch(() => undefined)
      continue
    }
    const term = outcome
    await lead({ ...deps, log }, lease, term, askedAt, async (leading) => {
      const { hasSeenAnother } = lease
      lease.hasSeenAnother = false
      // The caches may not show the last writes of the previous leader yet.
      if (candidacy.standby !== undefined) informers.catchUp()
      else if (hasSeenAnother) await informers.relist()
      if (!leading.aborted) await work(leading, term)
    })
    lostAt = clock.now()
    lease.isGone = undefined
  }
  await within(clock, RELEASE_MS, lease.release())
}

/** One term of leadership. `heldAt` is when the request that acquired the Lease was sent. */
async function lead(
  { clock, log, signal }: KubeComponentDeps,
  lease: LeaderElectionLease,
  term: LeaderElectionTerm,
  heldAt: number,
  work: (leading: AbortSignal) => Promise<void>,
): Promise<void> {
  const ending = new AbortController()
  const leading = ending.signal
  setMaxListeners(0, leading)
  const end = (): void => ending.abort()
  signal.addEventListener('abort', end, { once: true })
  if (signal.aborted) end()
  log.info('acquired the Lease')
  void work(leading).catch((error: unknown) =>
    log.error('the leader failed', { error: errorText(error) }),
  )

  // A timer enforces the deadline, because a renewal may hang.
  const endAfter = (askedAt: number): Timer =>
    clock.after(Math.max(0, askedAt + RENEW_DEADLINE_MS - clock.now()), end)
  let deadline = endAfter(heldAt)
  let outcome: boolean | Error = true
  for (let askedAt = heldAt; !leading.aborted;) {
    // Counted from the request, as the deadline is, so a slow renewal leaves time for the next.
    const dueInMs = Math.max(0, renewalAfter(askedAt) - clock.now())
    await sleep(clock, outcome === true ? dueInMs : RETRY_MS, leading).catch(() => undefined)
    if (leading.aborted) break
    askedAt = clock.now()
    outcome = await within(clock, ATTEMPT_MS, lease.hold(term).then(Boolean))
    if (outcome === false || lease.hasSeenAnother) end()
    if (outcome !== true) continue
    deadline.cancel()
    deadline = endAfter(askedAt)
  }
  deadline.cancel()
  signal.removeEventListener('abort', end)
  if (signal.aborted) return
  const late = outcome instanceof Error ? outcome.message : 'the process was too slow to renew it'
  log.warn('lost the Lease', { cause: lease.hasSeenAnother ? 'another candidate took it' : late })
}

/** All Leases of a process are renewed at the same times, so that they share one write to disk. */
function renewalAfter(askedAt: number): number {
  return Math.ceil((askedAt + TIMER_SLACK_MS) / RENEW_MS) * RENEW_MS
}

/** The outcome of a request, or an error if it fails or takes too long. */
async function within<Value>(
  clock: Clock,
  ms: number,
  request: Promise<Value>,
): Promise<Value | Error> {
  using limit = timeLimit(clock, ms)
  return await unlessAborted(request, limit.signal).catch(
    (error: unknown) =>
      new Error(limit.signal.aborted ? `no response in ${ms} ms` : errorText(error)),
  )
}
