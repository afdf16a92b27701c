import type { KubeClientDeps } from './deps.ts'
import type { KubeClient } from './kube-client.ts'

/** A renewal that takes longer is a sign of overload. */
const SLOW_MS = 2000
/** Heartbeats that begin and stop cost five writes for one, so they pause this long after that. */
const PAUSE_MS = 60_000
const CLOCK_STEP_MS = 2000

/** Decides for the holder of a Lease which renewals go as heartbeats. */
export class KubeLeaseRenewer {
  readonly #deps: Pick<KubeClientDeps, 'client' | 'clock'>
  /** The wall clock's offset at the last plain renewal. NaN before the first, which is written. */
  #offset = NaN
  #pausedUntil = -Infinity

  constructor(deps: Pick<KubeClientDeps, 'client' | 'clock'>) {
    this.#deps = deps
  }

  /** Runs one renewal with the client that it is to use. */
  async renew<Result>(write: (client: KubeClient) => Promise<Result>): Promise<Result> {
    const { client, clock } = this.#deps
    const begun = clock.now()
    const offset = clock.wallTime() - begun
    // The holder's times say when a write is due, so a clock that is set back would postpone it.
    const isBeat = begun >= this.#pausedUntil && Math.abs(offset - this.#offset) < CLOCK_STEP_MS
    const slow = clock.after(SLOW_MS, () => (this.#pausedUntil = clock.now() + PAUSE_MS))
    const result = await write(isBeat ? client.asHeartbeat() : client).finally(() => slow.cancel())
    if (!isBeat) this.#offset = offset
    return result
  }
}
