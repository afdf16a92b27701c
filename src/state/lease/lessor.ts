import { assert, KeyRun, SummedMap, type Backend } from '../../base/index.ts'
import type { Init, LeaseCheckpoint } from '../../proto/generated/messages.ts'
import type { EndOf, Span } from './attached-keys.ts'
import { refuseTooLarge } from './check-grant.ts'
import { Deadlines } from './deadlines.ts'
import { LeaseError } from './errors.ts'
import { LeaseList } from './lease-list.ts'
import { Lease } from './lease.ts'
import { decodeLease, encodeLease, leaseKey, sumOfLease } from './record.ts'

/** How long a lease that was named as expired is given to be revoked before it is named again. */
export const EXPIRED_RETRY_MS = 3_000

/**
 * What is left of a lease is replicated for the first time when so much is over, and then each time
 * that so much more is, or a tenth of the time to live: members that ran count on by themselves.
 */
const CHECKPOINT_SECONDS = { first: 1, again: 5 } as const

/** What came of a renewal. */
export interface Renewal {
  /** The full time to live, in seconds, that runs from now. */
  readonly ttl: number
  /**
   * The replicated state has a shorter remaining time, or soon will. The leader proposes a
   * checkpoint of 0 before it answers, else the next leader would end the renewed lease too early.
   */
  readonly checkpointed: boolean
}

/**
 * All leases. Apply writes it by `grant`, `revoke`, `checkpoint` and, through the store, `attach`
 * and `detach`; the leader's host drives the deadlines with times of one monotonic clock.
 *
 * What is granted or checkpointed starts to run at the next call that brings the time: applying
 * knows no clock, and later is the safe side. The host calls `arm` when it has applied something.
 */
export class Lessor {
  readonly #backend: Backend
  readonly #leases = new SummedMap<bigint, Lease>(sumOfLease)
  readonly #deadlines = new Deadlines()
  /** Granted or checkpointed, and the time is still to be brought. */
  readonly #fresh = new Set<Lease>()
  /** Where `dueCheckpoints` is. */
  #round = this.#leases.values()
  #leading = false
  /** Of this process, as etcd counts: grants and revokes as applied, renewals on the leader. */
  readonly counts = { granted: 0, revoked: 0, renewed: 0 }
  /** That one lease has had at once, since this was made. */
  keysMost = 0

  constructor(backend: Backend) {
    this.#backend = backend
  }

  get size(): number {
    return this.#leases.size
  }

  /** Of all ids, granted times and checkpoints: equal on members that have applied the same. */
  get sum(): number {
    return this.#leases.sum
  }

  /** Whether this member keeps the deadlines. The leader's calls are for then only. */
  get leading(): boolean {
    return this.#leading
  }

  /** Goes on from the counts of the lessor that this one replaces. */
  takeOverCounts({ counts }: Lessor): void {
    this.counts.granted += counts.granted
    this.counts.revoked += counts.revoked
    this.counts.renewed += counts.renewed
  }

  has(id: bigint): boolean {
    return this.#leases.has(id)
  }

  /** The time to live as granted, in seconds; undefined for an unknown lease. */
  grantedTtl(id: bigint): number | undefined {
    return this.#leases.get(id)?.ttl
  }

  /** Whether each attached key lies in a span of which `endOf` tells the end. */
  keysAreWithin(id: bigint, endOf: EndOf): boolean {
    return this.#leases.get(id)?.keys.areWithin(endOf) ?? true
  }

  /** The keys attached now, whatever comes later, in byte order; none for an unknown lease. */
  keysNow(id: bigint): KeyRun {
    return this.#leases.get(id)?.keys.sorted().copy() ?? new KeyRun([])
  }

  /** Takes one of this room's records found on the disk at start. Throws `damaged`. */
  restore(key: Uint8Array, value: Uint8Array): void {
    const { id, ttl, remaining } = decodeLease(key, value)
    assert(!this.#leases.has(id), 'a lease is stored once')
    this.#leases.set(id, new Lease(id, ttl, remaining))
  }

  /**
   * Throws `ttlTooLarge`, `exists`, and `notFound` for id 0, which means no lease (etcd). Less than
   * a second becomes one: only a log that {@link checkGrant} did not see has that.
   */
  grant(id: bigint, ttl: number): { readonly ttl: number } {
    if (id === 0n) throw new LeaseError('notFound', 'a lease is granted without an id')
    refuseTooLarge(ttl)
    if (this.#leases.has(id)) throw new LeaseError('exists', `lease ${id} exists already`)
    const lease = new Lease(id, Math.max(ttl, 1), 0)
    this.#leases.set(id, lease)
    this.#store(lease)
    this.#fresh.add(lease)
    this.counts.granted += 1
    return { ttl: lease.ttl }
  }

  /** Ends a lease. Answers the keys that were attached, in byte order. Throws `notFound`. */
  revoke(id: bigint): KeyRun {
    const lease = this.#find(id)
    this.#leases.delete(id)
    this.#fresh.delete(lease)
    this.#deadlines.drop(lease)
    this.#backend.del(leaseKey(id))
    this.counts.revoked += 1
    return lease.keys.sorted()
  }

  /**
   * Notes how many seconds a lease has left, for the next leader; 0 stands for its full time. An
   * unknown lease is passed over (etcd): it may have been revoked since.
   */
  checkpoint(id: bigint, remaining: number): void {
    const lease = this.#leases.get(id)
    if (lease === undefined) return
    this.#leases.change(lease, () => {
      lease.remaining = Math.min(Math.max(remaining, 0), lease.ttl)
    })
    // A shorter time that is on its way is taken back now, and not when a renewal asked for it.
    if (lease.remaining === 0) lease.checkpointing = false
    lease.sinceMs = Infinity
    this.#fresh.add(lease)
    this.#store(lease)
  }

  attach(id: bigint, key: string): void {
    const lease = this.#leases.get(id)
    assert(lease !== undefined, 'a key is attached to a lease that exists')
    lease.keys.add(key)
    this.keysMost = Math.max(this.keysMost, lease.keys.count)
  }

  /** Does nothing when the lease or the attachment is already gone. */
  detach(id: bigint, key: string): void {
    this.#leases.get(id)?.keys.delete(key)
  }

  /** The same for all of its keys in a span. */
  detachSpan(id: bigint, span: Span): void {
    this.#leases.get(id)?.keys.deleteSpan(span)
  }

  /**
   * Starts to keep deadlines, as the new leader: every lease gets its full time, since it may have
   * been renewed just now, or what is left since the last checkpoint, which a renewal would have
   * taken back; and `extendMs` (an election timeout) for clients to find this leader.
   */
  promote(nowMs: number, extendMs: number): void {
    this.#leading = true
    this.#fresh.clear()
    for (const lease of this.#leases.values()) {
      const { remaining, sinceMs, ttl } = lease
      lease.renewing = remaining === 0
      const endMs = remaining > 0 ? Math.min(sinceMs, nowMs) + remaining * 1000 : nowMs + ttl * 1000
      this.#deadlines.set(lease, Math.max(endMs, nowMs) + extendMs)
    }
  }

  /** What was granted or checkpointed since the last call starts to run at `nowMs`. */
  arm(nowMs: number): void {
    if (this.#fresh.size === 0) return
    for (const lease of this.#fresh) {
      lease.sinceMs = nowMs
      const isArmed = lease.expiryMs < Infinity
      if (this.#leading && !isArmed) this.#deadlines.set(lease, nowMs + lease.ttl * 1000)
    }
    this.#fresh.clear()
  }

  /** Stops to keep deadlines; nothing of this leadership counts any more. */
  demote(): void {
    this.#leading = false
    this.#fresh.clear()
    this.#deadlines.clear()
    for (const lease of this.#leases.values()) {
      lease.expiryMs = lease.dueMs = Infinity
      lease.renewing = false
    }
  }

  /**
   * Leader only. Lets the full time run again from `nowMs`. Throws `notFound` for an unknown lease,
   * and for one that has expired: its revoke may be in the log already, so it is as good as gone.
   */
  renew(id: bigint, nowMs: number): Renewal {
    this.#leadAt(nowMs)
    const lease = this.#find(id)
    if (lease.expiryMs <= nowMs) throw new LeaseError('notFound', `lease ${id} has expired`)
    this.#deadlines.set(lease, nowMs + lease.ttl * 1000)
    this.counts.renewed += 1
    const checkpointed = lease.remaining > 0 || lease.checkpointing
    lease.renewing = true
    return { ttl: lease.ttl, checkpointed }
  }

  /**
   * Leader only. Whole seconds left, rounded down; 0 once expired. It may be more than was granted
   * just after a change of leader. Throws `notFound`.
   */
  remaining(id: bigint, nowMs: number): number {
    this.#leadAt(nowMs)
    return Math.max(0, Math.floor((this.#find(id).expiryMs - nowMs) / 1000))
  }

  /**
   * Leader only. Up to `max` leases to revoke, the first to expire first. One that is still there
   * after {@link EXPIRED_RETRY_MS} is named again.
   */
  expired(nowMs: number, max: number): readonly bigint[] {
    this.#leadAt(nowMs)
    return this.#deadlines.take(nowMs, max, EXPIRED_RETRY_MS).map((lease) => lease.id)
  }

  /** Leader only. When `expired` will have something to name, if nothing is renewed until then. */
  nextExpiryMs(nowMs: number): number {
    this.#leadAt(nowMs)
    return this.#deadlines.nextMs
  }

  /**
   * Leader only. Looks at the next `max` leases, going round, and answers the remaining seconds of
   * those that the replicated state has too long by now: what the next leader is to go on from. Who
   * may have renewed is given half of its time to do so again: the first checkpoint makes the next
   * renewal dear.
   */
  dueCheckpoints(nowMs: number, max: number): readonly Init<LeaseCheckpoint>[] {
    this.#leadAt(nowMs)
    const due: Init<LeaseCheckpoint>[] = []
    for (let looked = 0; looked < Math.min(max, this.#leases.size); looked++) {
      let next = this.#round.next()
      if (next.done === true) next = (this.#round = this.#leases.values()).next()
      if (next.done === true) break
      const { expiryMs, id: ID, remaining, renewing, ttl } = next.value
      const remainingTTL = Math.ceil((expiryMs - nowMs) / 1000)
      const behind = (remaining > 0 ? remaining : ttl) - remainingTTL
      const again = Math.max(CHECKPOINT_SECONDS.again, ttl / 10)
      const worth = remaining > 0 ? again : renewing ? ttl / 2 : CHECKPOINT_SECONDS.first
      if (remainingTTL <= 0 || behind < worth) continue
      next.value.checkpointing = true
      due.push({ ID, remainingTTL })
    }
    return due
  }

  /**
   * All leases, the first to expire first; one that is granted or revoked while they are gathered
   * may be among them. A member that does not lead knows no deadlines and goes by the time that
   * each would get from it as the leader.
   */
  list(nowMs: number): LeaseList {
    const leading = this.#leading
    if (leading) this.#leadAt(nowMs)
    return new LeaseList(this.#leases.values(), ({ expiryMs, remaining, ttl }) =>
      leading ? expiryMs : remaining > 0 ? remaining : ttl,
    )
  }

  #leadAt(nowMs: number): void {
    assert(this.#leading, 'only the leader keeps deadlines')
    this.arm(nowMs)
  }

  #find(id: bigint): Lease {
    const lease = this.#leases.get(id)
    if (lease === undefined) throw new LeaseError('notFound', `lease ${id} does not exist`)
    return lease
  }

  #store(lease: Lease): void {
    this.#backend.put(leaseKey(lease.id), encodeLease(lease.ttl, lease.remaining))
  }
}
