// Only the receiver can take over, so the holder needs only its promise not to, and no API server.
// When the receiver is silent, the holder takes the term out of the placement and needs no promise.
// The control plane fails over by a write to that same object, so only one of the two succeeds.
import { parseTerm, reportOf } from '../../../api/objects/volume-placement.ts'
import type { Duty } from './duty.ts'
import type { Peer } from '../engines/volume-files.ts'

/** Stands for whatever an earlier duty or agent has stored. */
const INHERITED = 'inherited'
const RENEWALS_PER_LEASE = 10
/** After this share of a lease, a holder turns from a silent receiver to the API. */
const PATIENCE = 0.3

/** Keeps the guard's deadline before the moment at which the receiver could take over. */
export class HolderLease {
  readonly #duty: Duty
  /** Each term that the placement may have now or get later, with the end of its last promise. */
  readonly #possible = new Map<string | undefined, number>()
  #promise: { readonly term: string; readonly askedAt: number } | undefined
  #storing: Promise<void> | undefined
  #isWithdrawn = false

  constructor(duty: Duty) {
    this.#duty = duty
    this.#possible.set(INHERITED, duty.parts.guard.deadline())
  }

  /** `isCopyGood` tells whether the copy is young enough to take over. */
  async run(peer: Peer | undefined, leaseMs: number, isCopyGood: () => boolean): Promise<never> {
    const { guard } = this.#duty.parts
    for (; ; await this.#duty.pause(leaseMs / RENEWALS_PER_LEASE)) {
      // Not awaited: an answer that hangs must not delay the next request, or the turn to the API.
      if (peer !== undefined) this.#renew(peer, leaseMs * PATIENCE).catch(() => undefined)
      const isHeard = guard.now() - (this.#promise?.askedAt ?? -Infinity) < leaseMs * PATIENCE
      const { placement } = this.#duty
      const { isStopping } = reportOf(placement, placement.spec.receiver)
      const isBound = isCopyGood() && isHeard && !isStopping && !this.#isWithdrawn
      void this.#store(isBound ? this.#promise?.term : undefined)
    }
  }

  /** For an agent that is stopped: its pods run on, and no copy takes over. */
  async withdraw(): Promise<void> {
    this.#isWithdrawn = true
    await this.#storing
    await this.#store(undefined)
  }

  async #renew(peer: Peer, timeoutMs: number): Promise<void> {
    // The promise counts from the question, since the answer may have been under way for long.
    const askedAt = this.#duty.parts.guard.now()
    const term = await peer.call({ verb: 'renew' }, timeoutMs)
    if (typeof term !== 'string' || askedAt < (this.#promise?.askedAt ?? 0)) return
    this.#promise = { term, askedAt }
    if (this.#possible.has(term)) this.#allow(term)
  }

  #store(term: string | undefined): Promise<void> | undefined {
    if (this.#possible.size === 1 && this.#possible.has(term)) return undefined
    this.#storing ??= this.#replace(term)
      .catch(() => undefined)
      .finally(() => (this.#storing = undefined))
    return this.#storing
  }

  async #replace(term: string | undefined): Promise<void> {
    this.#allow(term)
    await this.#duty.report({ term })
    for (const other of this.#possible.keys()) if (other !== term) this.#possible.delete(other)
    this.#setGuard()
  }

  #allow(term: string | undefined): void {
    const end = (this.#promise?.askedAt ?? 0) + (parseTerm(term).leaseMs || 0)
    this.#possible.set(term, term === undefined ? Infinity : end)
    this.#setGuard()
  }

  #setGuard(): void {
    const { guard, signal } = this.#duty.parts
    if (!signal.aborted) guard.set(Math.min(...this.#possible.values()))
  }
}
