import { assert, KeyRun, SummedMap, type StateMachineBackend } from '../../../base/index.ts'
import type { Init, LeaseCheckpoint } from '../../../proto/generated/messages.ts'
import type { SpanEndLookup, AttachedKeySpan } from './attached-keys.ts'
import { refuseTooLarge } from './check-grant.ts'
import { LeaseDeadlines } from './lease-deadlines.ts'
import { LeaseError } from './errors.ts'
import { LeaseList } from './lease-list.ts'
import { Lease } from './lease.ts'
import { decodeLease, encodeLease, leaseKey, sumOfLease } from './record.ts'

/** An expired lease that is not revoked within this time is reported again. */
export const EXPIRED_RETRY_MS = 3_000

/**
 * A lease's remaining time is first replicated after `first` seconds, and then every `again`
 * seconds or tenth of its TTL, whichever is longer. Running members count down in between. A member
 * that has restarted cannot, so `againMax` bounds how late a lease of days expires under it.
 */
const CHECKPOINT_SECONDS = { first: 1, again: 5, againMax: 3600 } as const

/** The result of a renewal. */
export interface LeaseRenewalResult {
  /** The full time to live, in seconds, that runs from now. */
  readonly ttl: number
  /**
   * The replicated state has, or soon will have, a shorter remaining time. The leader must propose
   * a checkpoint of 0 before it replies, or the next leader would expire the lease too early.
   */
  readonly checkpointed: boolean
}

/**
 * All leases. Apply writes it through `grant`, `revoke`, `checkpoint` and, via the store, `attach`
 * and `detach`. The leader drives the deadlines with one monotonic clock.
 *
 * Apply has no clock, so a grant or checkpoint starts to run at the next call that passes the time;
 * starting late is safe. The member calls `arm` after it applies entries.
 */
export class Lessor {
  readonly #backend: StateMachineBackend
  readonly #leases = new SummedMap<bigint, Lease>(sumOfLease)
  readonly #deadlines = new LeaseDeadlines()
  /** Leases that were granted or checkpointed, and wait for `arm`. */
  readonly #fresh = new Set<Lease>()
  /** The cursor of `dueCheckpoints`. */
  #round = this.#leases.values()
  #leading = false
  /**
   * Counters of this process, as in etcd: applied grants and revokes, and renewals on the leader.
   */
  readonly counts = { granted: 0, revoked: 0, renewed: 0 }
  /** The most keys that one lease has had in this process. */
  keysMost = 0

  constructor(backend: StateMachineBackend) {
    this.#backend = backend
  }

  get size(): number {
    return this.#leases.size
  }

  /** A checksum of ids, TTLs and checkpoints, for comparison between members. */
  get sum(): number {
    return this.#leases.sum
  }

  /** Whether this member keeps the deadlines. The "leader only" methods require it. */
  get leading(): boolean {
    return this.#leading
  }

  /** Adds the counts of the lessor that this one replaces. */
  takeOverCounts({ counts }: Lessor): void {
    this.counts.granted += counts.granted
    this.counts.revoked += counts.revoked
    this.counts.renewed += counts.renewed
  }

  has(id: bigint): boolean {
    return this.#leases.has(id)
  }

  ids(): readonly bigint[] {
    return [...this.#leases.keys()]
  }

  hasKeys(id: bigint): boolean {
    return (this.#leases.get(id)?.keys.count ?? 0) > 0
  }

  /** The time to live as granted, in seconds; undefined for an unknown lease. */
  grantedTtl(id: bigint): number | undefined {
    return this.#leases.get(id)?.ttl
  }

  /** Whether every key of the lease lies in a span known to `endOf`. */
  keysAreWithin(id: bigint, endOf: SpanEndLookup): boolean {
    return this.#leases.get(id)?.keys.areWithin(endOf) ?? true
  }

  /** A copy of the lease's keys, in byte order; empty for an unknown lease. */
  keysNow(id: bigint): KeyRun {
    return this.#leases.get(id)?.keys.sorted().copy() ?? new KeyRun([])
  }

  /** Loads a stored lease at startup. Throws `damaged`. */
  restore(key: Uint8Array, value: Uint8Array): void {
    const { id, ttl, remaining } = decodeLease(key, value)
    assert(!this.#leases.has(id), 'a lease is stored once')
    this.#leases.set(id, new Lease(id, ttl, remaining))
  }

  /**
   * Throws `ttlTooLarge`, `exists`, and, as etcd does, `notFound` for id 0. A TTL under one second
   * is raised to one; only an entry that bypassed {@link checkGrant} has that.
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

  /** Revokes a lease and returns its keys in byte order. Throws `notFound`. */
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
   * Records a lease's remaining seconds for the next leader; 0 means its full TTL. As in etcd, an
   * unknown lease is ignored, since it may have been revoked meanwhile.
   */
  checkpoint(id: bigint, remaining: number): void {
    const lease = this.#leases.get(id)
    if (lease === undefined) return
    this.#leases.change(lease, () => {
      lease.remaining = Math.min(Math.max(remaining, 0), lease.ttl)
    })
    // Cleared only on apply: until then a shorter checkpoint may still be in the log.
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

  /** Detaches all of the lease's keys in a span. */
  detachSpan(id: bigint, span: AttachedKeySpan): void {
    this.#leases.get(id)?.keys.deleteSpan(span)
  }

  /**
   * Starts the deadlines on a new leader. A lease without a checkpoint gets its full TTL, since it
   * may just have been renewed. Otherwise it gets what is left of the checkpoint, which a renewal
   * would have cleared, but no less than its TTL or `graceSeconds`, whichever is shorter: its
   * client could not renew it without a leader. Each also gets `extendMs` (an election timeout) for
   * clients to find the leader.
   */
  promote(nowMs: number, extendMs: number, graceSeconds = 0): void {
    this.#leading = true
    this.#fresh.clear()
    for (const lease of this.#leases.values()) {
      const { remaining, sinceMs, ttl } = lease
      lease.renewing = remaining === 0
      const endMs = remaining > 0 ? Math.min(sinceMs, nowMs) + remaining * 1000 : nowMs + ttl * 1000
      const graceEndMs = nowMs + Math.min(ttl, graceSeconds) * 1000
      this.#deadlines.set(lease, Math.max(endMs, graceEndMs) + extendMs)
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

  /** Drops all deadlines when leadership ends. */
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
   * Leader only. Restarts the full TTL at `nowMs`. Throws `notFound` for an unknown lease, and for
   * an expired one, whose revoke may already be in the log.
   */
  renew(id: bigint, nowMs: number): LeaseRenewalResult {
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
   * Leader only. Up to `max` leases to revoke, earliest first. One that still exists after {@link
   * EXPIRED_RETRY_MS} is returned again.
   */
  expired(nowMs: number, max: number): readonly bigint[] {
    this.#leadAt(nowMs)
    return this.#deadlines.take(nowMs, max, EXPIRED_RETRY_MS).map((lease) => lease.id)
  }

  /** Leader only. When `expired` will next return a lease, unless it is renewed before. */
  nextExpiryMs(nowMs: number): number {
    this.#leadAt(nowMs)
    return this.#deadlines.nextMs
  }

  /**
   * Leader only. Examines the next `max` leases, round-robin, and returns checkpoints for those
   * whose replicated remaining time is too long. A lease that may be in renewal gets half its TTL
   * first, because a checkpoint makes the next renewal go through the log. A time within
   * `graceSeconds` is never too long, since `promote` grants that much anyway.
   */
  dueCheckpoints(nowMs: number, max: number, graceSeconds = 0): readonly Init<LeaseCheckpoint>[] {
    this.#leadAt(nowMs)
    const due: Init<LeaseCheckpoint>[] = []
    for (let looked = 0; looked < Math.min(max, this.#leases.size); looked++) {
      let next = this.#round.next()
      if (next.done === true) next = (this.#round = this.#leases.values()).next()
      if (next.done === true) break
      const { expiryMs, id: ID, remaining, renewing, ttl } = next.value
      const remainingTTL = Math.ceil((expiryMs - nowMs) / 1000)
      const replicated = remaining > 0 ? remaining : ttl
      const behind = replicated - remainingTTL
      const tenth = Math.min(ttl / 10, CHECKPOINT_SECONDS.againMax)
      const again = Math.max(CHECKPOINT_SECONDS.again, tenth)
      const worth = remaining > 0 ? again : renewing ? ttl / 2 : CHECKPOINT_SECONDS.first
      if (remainingTTL <= 0 || replicated <= graceSeconds || behind < worth) continue
      next.value.checkpointing = true
      due.push({ ID, remainingTTL })
    }
    return due
  }

  /**
   * All leases, earliest expiry first; it may include ones granted or revoked meanwhile. A follower
   * has no deadlines, and sorts by the time that it would give each as leader.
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
