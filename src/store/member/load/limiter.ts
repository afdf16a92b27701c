import { TokenBucket, type Clock, type LoadLimit } from '../../../base/index.ts'
import type { MvccKeySpan } from '../../state/mvcc/index.ts'
import type { ByteAllowance } from './accounts.ts'
import { spanOfPrefix } from './prefixes.ts'
import type { UsedKeys } from './request-keys.ts'

/** More leases than this are searched for ended ones only every so often. */
const FEW_LEASES = 1000
const LEASE_SEARCH_MS = 100

/** What a limit needs to know of its member. */
export interface LimiterHost {
  readonly clock: Pick<Clock, 'now'>
  hasLease(id: bigint): boolean
}

/** One limit of the operator's, and what its subject has used on this member. */
export class EnforcedLimit {
  readonly limit: LoadLimit
  readonly requests: TokenBucket | undefined
  readonly bytes: TokenBucket | undefined
  watchers = 0
  /** Grants that are proposed and not yet answered. */
  grants = 0
  /** Its leases. One that has ended is removed when the set is full. */
  readonly leases: Set<bigint>
  readonly #host: LimiterHost
  readonly #span: MvccKeySpan | undefined
  #searchedAt = -Infinity

  constructor(host: LimiterHost, limit: LoadLimit, leases = new Set<bigint>()) {
    const { requestsPerSecond, bytesPerSecond, prefix } = limit
    this.limit = limit
    this.leases = leases
    this.requests = requestsPerSecond === undefined ? undefined : new TokenBucket(requestsPerSecond)
    this.bytes = bytesPerSecond === undefined ? undefined : new TokenBucket(bytesPerSecond)
    this.#host = host
    this.#span = prefix === undefined ? undefined : spanOfPrefix(prefix)
  }

  /** Whether a span has a key with the limit's prefix. A wider range is no way around it. */
  covers({ from, to }: MvccKeySpan): boolean {
    const own = this.#span
    if (own === undefined) return false
    return (to === undefined || own.from < to) && (own.to === undefined || from < own.to)
  }

  /**
   * What the bytes of a request for these keys are charged to. Those of a wider request may all lie
   * outside the prefix, so one read of the whole store must not close the prefix for minutes.
   */
  bytesFor(keys: readonly UsedKeys[]): ByteAllowance | undefined {
    const { bytes } = this
    if (bytes === undefined || keys.every(({ span }) => this.#contains(span))) return bytes
    return { take: (amount) => bytes.takePart(amount) }
  }

  hasRoomForLeases(count: number): boolean {
    const { leases: leasesMax = Infinity } = this.limit
    const fits = (): boolean => this.leases.size + this.grants + count <= leasesMax
    if (count === 0 || fits()) return true
    const now = this.#host.clock.now()
    if (this.leases.size > FEW_LEASES && now < this.#searchedAt + LEASE_SEARCH_MS) return false
    this.#searchedAt = now
    for (const id of this.leases) if (!this.#host.hasLease(id)) this.leases.delete(id)
    return fits()
  }

  /** The leases that these keys would add to the limit's prefix. */
  newLeases(keys: readonly UsedKeys[]): Set<bigint> {
    const isNew = ({ span, lease }: UsedKeys): boolean =>
      lease !== 0n && !this.leases.has(lease) && this.covers(span)
    const added = this.limit.leases === undefined ? [] : keys.filter(isNew)
    return new Set(added.map(({ lease }) => lease))
  }

  /** A user's limit contains all keys. */
  #contains({ from, to }: MvccKeySpan): boolean {
    const own = this.#span
    if (own === undefined) return true
    return own.from <= from && (own.to === undefined || (to !== undefined && to <= own.to))
  }
}

/** Enforces the operator's limits on one member. */
export class LoadLimiter {
  readonly #host: LimiterHost
  #limits: readonly EnforcedLimit[] = []

  constructor(host: LimiterHost) {
    this.#host = host
  }

  get isEmpty(): boolean {
    return this.#limits.length === 0
  }

  /** Replaces the limits. A subject keeps its leases, and the caller counts the watchers again. */
  set(limits: readonly LoadLimit[]): void {
    const before = this.#limits
    this.#limits = limits.map((limit) => {
      const isSame = ({ limit: { user, prefix } }: EnforcedLimit): boolean =>
        user === limit.user && prefix === limit.prefix
      return new EnforcedLimit(this.#host, limit, before.find(isSame)?.leases)
    })
  }

  /** The limits that bind a user who uses these keys. */
  binding(user: string, keys: readonly UsedKeys[]): EnforcedLimit[] {
    if (this.isEmpty) return []
    return this.#limits.filter(
      (each) => each.limit.user === user || keys.some(({ span }) => each.covers(span)),
    )
  }

  /** Charges a request to its limits. Charges nothing, and returns false, if one refuses it. */
  admit(limits: readonly EnforcedLimit[], keys: readonly UsedKeys[], bytes: number): boolean {
    const now = this.#host.clock.now()
    const isOpen = (limit: EnforcedLimit): boolean =>
      limit.requests?.isOpen(now) !== false &&
      limit.bytes?.isOpen(now) !== false &&
      limit.hasRoomForLeases(limit.newLeases(keys).size)
    if (!limits.every(isOpen)) return false
    for (const limit of limits) {
      limit.requests?.take(1)
      limit.bytesFor(keys)?.take(bytes)
      for (const lease of limit.newLeases(keys)) limit.leases.add(lease)
    }
    return true
  }

  /**
   * Reserves one of a user's leases, or returns undefined if it has too many. The caller calls the
   * result when the grant has been answered.
   */
  reserveLease(user: string, id: bigint): (() => void) | undefined {
    const limits = this.#leaseLimits(user)
    if (!limits.every((limit) => limit.hasRoomForLeases(1))) return undefined
    for (const limit of limits) limit.grants += 1
    return () => {
      for (const limit of limits) {
        limit.grants -= 1
        limit.leases.add(id)
      }
    }
  }

  /** A lease has no owner in the store. An earlier one counts once it is renewed. */
  renewed(user: string, id: bigint): void {
    for (const limit of this.#leaseLimits(user)) {
      if (limit.leases.has(id) || !this.#host.hasLease(id)) continue
      // The search for room removes the leases that have ended.
      limit.hasRoomForLeases(1)
      limit.leases.add(id)
    }
  }

  #leaseLimits(user: string): EnforcedLimit[] {
    return this.#limits.filter(({ limit }) => limit.user === user && limit.leases !== undefined)
  }
}
