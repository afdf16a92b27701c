import { TIMER_MS_MAX } from '../base/index.ts'

/** A shorter `grpc-timeout` has expired on arrival: the call is refused and not handled. */
export const TIMEOUT_MS_MIN = 1e-3

/** Covers Node's timers, which count whole milliseconds and fire up to 2 ms early. */
const MARGIN_MS = 10

/** Covers clocks that run at different rates: NTP slews each by at most 500 ppm. */
const CLOCK_DRIFT_MAX = 0.001

/**
 * How long the server waits before it ends a call whose `grpc-timeout` is `timeoutMs`; undefined
 * when no timer can hold that.
 *
 * The client's deadline must expire first. etcd's Go client repeats any call, a write too, that
 * ends with DeadlineExceeded while its own context is still live. The first attempt may already be
 * in the Raft log, and the write is then applied twice.
 */
export function serverDeadlineMs(timeoutMs: number): number | undefined {
  const waitMs = Math.ceil(timeoutMs * (1 + CLOCK_DRIFT_MAX)) + MARGIN_MS
  return waitMs <= TIMER_MS_MAX ? waitMs : undefined
}
