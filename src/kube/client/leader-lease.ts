import { Lease } from '../api/generated/coordination.ts'
import { microTimeText } from '../api/times.ts'
import { hasStatus } from './kube-client.ts'
import type { ClientWorld } from './world.ts'

const DURATION_S = 15
/** A Lease with a renew time this old has expired, even allowing for clock skew. */
const SURELY_EXPIRED_MS = 60_000

/** Which Lease in kube-system a candidate competes for, and its name for itself. */
export interface Candidacy {
  readonly name: string
  readonly holder: string
}

/** One candidate's view of a Lease, compatible with client-go's leader election. */
export class LeaderLease {
  readonly #world: ClientWorld
  readonly #candidacy: Candidacy
  /** The Lease as this candidate last wrote it, while that is believed to be current. */
  #held: Lease | undefined
  /** The last renewal by another holder, and when this candidate first saw it. */
  #renewal = ''
  #seenAt = 0
  /** Whether another candidate has held the Lease. The reader resets it. */
  hasSeenAnother = false

  constructor(world: ClientWorld, candidacy: Candidacy) {
    this.#world = world
    this.#candidacy = candidacy
  }

  /** Acquires or renews. False if another candidate holds the Lease; rejects if that is unknown. */
  async hold(): Promise<boolean> {
    const { client, clock } = this.#world
    const { name, holder } = this.#candidacy
    const metadata = { namespace: 'kube-system', name }
    const known = this.#held
    this.#held = undefined
    const live = known ?? (await client.get(Lease, metadata))
    const renewTime = microTimeText(clock.wallTime())
    const renewed = { holderIdentity: holder, leaseDurationSeconds: DURATION_S, renewTime }
    if (live === undefined) {
      const spec = { ...renewed, acquireTime: renewTime, leaseTransitions: 0 }
      this.#held = await client.create(Lease, { metadata, spec })
      return true
    }
    const isMine = live.spec.holderIdentity === holder
    this.hasSeenAnother ||= !isMine
    if (!isMine && !this.#isFree(live)) return false
    const leaseTransitions = (live.spec.leaseTransitions ?? 0) + 1
    const taken = isMine ? {} : { acquireTime: renewTime, leaseTransitions }
    try {
      // The update carries the resourceVersion that was read, so only one of two candidates wins.
      this.#held = await client.update(Lease, {
        ...live,
        spec: { ...live.spec, ...renewed, ...taken },
      })
      return true
    } catch (error) {
      if (known !== undefined && hasStatus(error, 404, 409)) return this.hold()
      throw error
    }
  }

  /** Gives the Lease up, so that another candidate need not wait for it to expire. */
  async release(): Promise<void> {
    if (this.#held === undefined) return
    const spec = { ...this.#held.spec, holderIdentity: '', leaseDurationSeconds: 1 }
    await this.#world.client.update(Lease, { ...this.#held, spec })
  }

  /** The age counts from when this candidate saw the renewal: the holder's clock may be wrong. */
  #isFree({ spec }: Lease): boolean {
    const { clock } = this.#world
    const { holderIdentity = '', renewTime = '', leaseDurationSeconds = DURATION_S } = spec
    const renewal = `${holderIdentity} ${renewTime}`
    if (renewal !== this.#renewal) {
      this.#renewal = renewal
      this.#seenAt = clock.now()
    }
    const durationMs = leaseDurationSeconds * 1000
    if (holderIdentity === '' || clock.now() - this.#seenAt >= durationMs) return true
    return clock.wallTime() - Date.parse(renewTime) > Math.max(SURELY_EXPIRED_MS, durationMs * 2)
  }
}
