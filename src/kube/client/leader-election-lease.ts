import { Lease } from '../api/generated/coordination.ts'
import { microTimeText } from '../api/times.ts'
import { hasStatus, type KubeClient } from './kube-client.ts'
import { KubeLeaseRenewer } from './kube-lease-renewer.ts'
import type { LeaderElectionTerm } from './transport.ts'
import type { KubeClientDeps } from './deps.ts'

const DURATION_S = 15

/** Which Lease in kube-system a candidate competes for, and its name for itself. */
export interface LeaderElectionCandidate {
  readonly name: string
  readonly holder: string
  /** Set for a candidate in the process of its API server, which takes over without a list. */
  readonly standby?: LeaseHolderGoneNotifier | undefined
}

/** What a candidate in a control plane learns beside the API. */
export interface LeaseHolderGoneNotifier {
  /** Calls `listener` when fenced holders seem to be gone, with a test for their names. */
  onGone(listener: (isGone: (holder: string) => boolean) => void): void
}

/** One candidate's view of a Lease, compatible with client-go's leader election. */
export class LeaderElectionLease {
  readonly #deps: KubeClientDeps
  readonly #candidacy: LeaderElectionCandidate
  readonly #renewer: KubeLeaseRenewer
  /** The Lease as this candidate last wrote it, while that is believed to be current. */
  #held: Lease | undefined
  /** The last renewal by another holder, and when this candidate first saw it. */
  #renewal = ''
  #seenAt = 0
  /** Whether another candidate has held the Lease. The reader resets it. */
  hasSeenAnother = false
  /** The holders that need not be waited for. It lasts until an attempt has an outcome. */
  isGone: ((holder: string) => boolean) | undefined

  constructor(deps: KubeClientDeps, candidacy: LeaderElectionCandidate) {
    this.#deps = deps
    this.#candidacy = candidacy
    this.#renewer = new KubeLeaseRenewer(deps)
  }

  /**
   * Renews a term, or else starts one. False if another candidate holds the Lease; rejects if that
   * is unknown.
   */
  async hold(term?: LeaderElectionTerm, isRepeat = false): Promise<LeaderElectionTerm | false> {
    const { client, clock } = this.#deps
    const { name, holder } = this.#candidacy
    const { isGone } = this
    const metadata = { namespace: 'kube-system', name }
    const known = this.#held
    this.#held = undefined
    const live = known ?? (await client.get(Lease, metadata))
    const isMine = live?.spec.holderIdentity === holder
    // A Lease that was deleted may have had any holder meanwhile.
    this.hasSeenAnother ||= !isMine && (live !== undefined || term !== undefined)
    const mayTake = isMine || live === undefined || this.#isFree(live, isGone)
    const renewTime = microTimeText(clock.wallTime())
    const acquireTime = (isMine ? term?.acquireTime : undefined) ?? renewTime
    const leaseTransitions = live ? (live.spec.leaseTransitions ?? 0) + Number(!isMine) : 0
    const times = { leaseDurationSeconds: DURATION_S, acquireTime, renewTime }
    const spec = { ...live?.spec, holderIdentity: holder, leaseTransitions, ...times }
    const update = (writer: KubeClient) => writer.update(Lease, { ...(live as Lease), spec })
    try {
      // The update carries the resourceVersion that was read, so only one of two candidates wins.
      if (live === undefined) this.#held = await client.create(Lease, { metadata, spec })
      else if (isMine && term !== undefined) this.#held = await this.#renewer.renew(update)
      else if (mayTake) this.#held = await update(client)
    } catch (error) {
      const isRaced = hasStatus(error, 409) || (known !== undefined && hasStatus(error, 404))
      if (isRaced && !isRepeat) return this.hold(term, true)
      throw error
    }
    if (this.isGone === isGone) this.isGone = undefined
    return mayTake && { lease: name, holder, acquireTime }
  }

  /** Gives the Lease up, so that another candidate need not wait for it to expire. */
  async release(): Promise<void> {
    if (this.#held === undefined) return
    const spec = { ...this.#held.spec, holderIdentity: '', leaseDurationSeconds: 1 }
    await this.#deps.client.update(Lease, { ...this.#held, spec })
  }

  /** The age counts from when this candidate saw the renewal: either clock may be wrong. */
  #isFree({ spec }: Lease, isGone: LeaderElectionLease['isGone']): boolean {
    const { clock } = this.#deps
    const { holderIdentity = '', renewTime = '', leaseDurationSeconds = DURATION_S } = spec
    const renewal = `${holderIdentity} ${renewTime}`
    if (renewal !== this.#renewal) {
      this.#renewal = renewal
      this.#seenAt = clock.now()
    }
    if (isGone?.(holderIdentity) === true) return true
    return holderIdentity === '' || clock.now() - this.#seenAt >= leaseDurationSeconds * 1000
  }
}
