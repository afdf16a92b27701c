import { decodeLoadLimits, type ClientPath, type Clock, type Timer } from '../../../base/index.ts'
import type { StoredLimits } from '../../state/auth/index.ts'
import type { MvccKeySpan } from '../../state/mvcc/index.ts'
import {
  ClientConnection,
  clientPathOf,
  DetailedAccount,
  userOf,
  type LoadAccount,
  type LoadCaller,
  type PrefixTally,
} from './accounts.ts'
import { ClientMix } from './client-mix.ts'
import { costOf, Measure } from './counts.ts'
import { LoadHistory, type LoadStep } from './history.ts'
import { LoadLimiter, type EnforcedLimit } from './limiter.ts'
import { prefixOfSpan, spanOfPrefix } from './prefixes.ts'
import { keysOf, keysRead, type KeyedRequest, type UsedKeys } from './request-keys.ts'
import { PrefixSampler } from './prefix-sampler.ts'
import type { OpenWatch } from './watches.ts'

const COLLECT_MS = 1000
/** Of a transaction's keys, so many are counted for their prefixes. */
const SAMPLED_KEYS_MAX = 8
/** A request of this size is always counted for its prefix: there can only be few of them. */
export const LARGE_REQUEST_BYTES: number = 16 * 1024

/** What the ledger needs of its member. */
export interface LoadLedgerHost {
  storedLimits(): StoredLimits | undefined
  hasLease(id: bigint): boolean
  countKeys(span: MvccKeySpan): number
  /** Whether a user has the permission for these keys, or needs none. */
  mayUse(user: string, keys: UsedKeys): boolean
  /** See {@link ClientMix}. */
  askPeers(): Promise<readonly number[]>
}

/** The limits that a member enforces: the revision that wrote them, and why they are invalid. */
export interface LimitsInForce {
  readonly revision: number
  readonly problem?: string | undefined
}

/**
 * Knows which client and which prefix each request belongs to, counts what it costs, and applies
 * the operator's limits. Requests add to tallies, which are collected once a second while there
 * are any.
 */
export class LoadLedger {
  readonly mix: ClientMix
  readonly watches: Set<OpenWatch> = new Set()
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #host: LoadLedgerHost
  readonly #history = new LoadHistory((prefix) => this.#host.countKeys(spanOfPrefix(prefix)))
  readonly #sampler = new PrefixSampler((tally) => this.#used(this.#usedPrefixes, tally))
  readonly #limiter: LoadLimiter
  /** The connections that have called in this second, by peer and then by user. */
  readonly #connections = new Map<string, Map<string, ClientConnection>>()
  /** Calls come in runs from one connection. */
  #latest: ClientConnection | undefined
  readonly #usedConnections: ClientConnection[] = []
  readonly #usedPrefixes: PrefixTally[] = []
  /** The load of each connection in this second, which a report may have collected in parts. */
  readonly #costs = new Map<string, number>()
  readonly #onFirstUse = (connection: ClientConnection): void =>
    this.#used(this.#usedConnections, connection)
  #limits: LimitsInForce = { revision: 0 }
  /** Whether the stored limits have been read in this second. */
  #areLimitsFresh = false
  #timer: Timer | undefined
  #isHalted = false

  constructor(clock: Pick<Clock, 'now' | 'after'>, host: LoadLedgerHost) {
    this.#clock = clock
    this.#host = host
    this.mix = new ClientMix(() => host.askPeers())
    this.#limiter = new LoadLimiter({ clock, hasLease: (id) => host.hasLease(id) })
  }

  connectionOf(caller: LoadCaller): ClientConnection {
    const { peer = '' } = caller
    const user = userOf(caller)
    if (this.#latest?.peer === peer && this.#latest.user === user) return this.#latest
    return (this.#latest = this.#connections.get(peer)?.get(user) ?? this.#open(caller, peer))
  }

  /** Whose connection it is, for input that is not parsed yet: the user of its recent calls. */
  pathOf(caller: LoadCaller): ClientPath {
    const [recent] = this.#connections.get(caller.peer ?? '')?.values() ?? []
    return recent?.path ?? clientPathOf(userOf(caller), caller.peer ?? '')
  }

  /** Counts a request that names no key, and that no limit refuses. */
  count(caller: LoadCaller): ClientConnection {
    const connection = this.connectionOf(caller)
    connection.add(Measure.requests, 1)
    return connection
  }

  /**
   * Counts a request that a limit may refuse, and returns the account for its further costs.
   * Returns undefined if a limit refuses it.
   */
  admit(
    caller: LoadCaller,
    request: KeyedRequest,
    writtenBytes: number,
    isLarge: boolean = writtenBytes >= LARGE_REQUEST_BYTES,
  ): LoadAccount | undefined {
    const connection = this.connectionOf(caller)
    const weight = isLarge ? 1 : this.#sampler.nextWeight()
    const account =
      weight === 0 && this.#currentLimiter().isEmpty
        ? connection
        : this.#admitKeys(caller, keysOf(request), weight, writtenBytes)
    account?.add(Measure.requests, 1)
    account?.add(Measure.writtenBytes, writtenBytes)
    return account
  }

  /** Counts a new watch until `closeWatch`. Returns undefined if a limit refuses it. */
  openWatch(caller: LoadCaller, span: MvccKeySpan): OpenWatch | undefined {
    const connection = this.connectionOf(caller)
    const keys = [keysRead(span)]
    const limits = this.#currentLimiter().binding(connection.user, keys)
    const prefix = prefixOfSpan(span)
    // Events cannot be refused, so they do not count against a limit on bytes.
    const account = new DetailedAccount(connection, [this.#sampler.tallyOf(prefix)], 1, [])
    connection.prefix = prefix
    account.add(Measure.requests, 1)
    const isFull = ({ limit, watchers }: EnforcedLimit): boolean =>
      watchers >= (limit.watchers ?? Infinity)
    if (limits.some(isFull) || !this.#limiter.admit(limits, keys, 0)) {
      account.add(Measure.refused, 1)
      return undefined
    }
    const watch = { account, prefix, span, watcher: undefined }
    this.watches.add(watch)
    this.#countWatcher(watch, 1)
    return watch
  }

  closeWatch(watch: OpenWatch): void {
    if (this.watches.delete(watch)) this.#countWatcher(watch, -1)
  }

  /** Counts a lease for its client. See `LoadLimiter.reserveLease`. */
  reserveLease(caller: LoadCaller, id: bigint): (() => void) | undefined {
    const connection = this.connectionOf(caller)
    const answered = this.#currentLimiter().reserveLease(connection.user, id)
    if (answered !== undefined) connection.add(Measure.leases, 1)
    else this.count(caller).add(Measure.refused, 1)
    return answered
  }

  /** Counts the renewal of a lease, which no limit refuses. */
  renewed(caller: LoadCaller, id: bigint): void {
    const { user } = this.count(caller)
    if (!this.#currentLimiter().isEmpty) this.#limiter.renewed(user, id)
  }

  /** Reads the stored limits now, and enforces them from here on. */
  refreshLimits(): LimitsInForce {
    const stored = this.#host.storedLimits()
    const revision = stored?.revision ?? 0
    if (revision === this.#limits.revision) return this.#limits
    const { limits, problem } = decodeLoadLimits(stored?.json ?? '')
    this.#limiter.set(limits)
    for (const watch of this.watches) this.#countWatcher(watch, 1)
    return (this.#limits = { revision, problem })
  }

  /** The current step and the `count` steps before it, with all that has been counted so far. */
  steps(count: number): LoadStep[] {
    this.#collect()
    return this.#history.steps(this.#clock.now(), count)
  }

  halt(): void {
    this.#isHalted = true
    this.#timer?.cancel()
  }

  #open(caller: LoadCaller, peer: string): ClientConnection {
    const users = this.#connections.get(peer) ?? new Map<string, ClientConnection>()
    const connection = new ClientConnection(caller, this.#onFirstUse)
    this.#connections.set(peer, users.set(connection.user, connection))
    return connection
  }

  #admitKeys(
    caller: LoadCaller,
    keys: readonly UsedKeys[],
    weight: number,
    writtenBytes: number,
  ): LoadAccount | undefined {
    const limiter = this.#currentLimiter()
    const connection = this.connectionOf(caller)
    const { user } = connection
    // A request that will be denied must not use up the allowance of those who may use a prefix.
    const isAllowed = limiter.isEmpty || keys.every((used) => this.#host.mayUse(user, used))
    const limits = caller.isUnlimited ? [] : limiter.binding(user, isAllowed ? keys : [])
    const stride = Math.ceil(keys.length / SAMPLED_KEYS_MAX)
    const sampled = weight === 0 ? [] : keys.filter((_, at) => at % stride === 0)
    const prefixes = sampled.map(({ span }) => this.#tallyOf(connection, span))
    const allowances = limits.flatMap((limit) => limit.bytesFor(keys) ?? [])
    const account = new DetailedAccount(connection, prefixes, weight, allowances)
    if (limits.length > 0 && !limiter.admit(limits, keys, writtenBytes)) {
      account.add(Measure.requests, 1)
      account.add(Measure.refused, 1)
      return undefined
    }
    for (const [at, prefix] of prefixes.entries()) {
      if (sampled[at]?.lease !== 0n) prefix.add(Measure.leases, weight * stride)
    }
    return account
  }

  #tallyOf(connection: ClientConnection, span: MvccKeySpan): PrefixTally {
    connection.prefix = prefixOfSpan(span)
    return this.#sampler.tallyOf(connection.prefix)
  }

  #currentLimiter(): LoadLimiter {
    if (!this.#areLimitsFresh) this.refreshLimits()
    this.#areLimitsFresh = true
    return this.#limiter
  }

  #countWatcher({ account, span }: OpenWatch, change: number): void {
    if (this.#limiter.isEmpty) return
    const limits = this.#limiter.binding(account.connection.user, [keysRead(span)])
    for (const limit of limits) limit.watchers += change
  }

  #used<Tally>(list: Tally[], tally: Tally): void {
    if (this.#isHalted) return
    list.push(tally)
    this.#timer ??= this.#clock.after(COLLECT_MS, () => this.#secondEnded())
  }

  #secondEnded(): void {
    this.#timer = undefined
    this.#collect()
    this.mix.noteSecond(this.#clock.now(), [...this.#costs.values()])
    this.#costs.clear()
    this.#connections.clear()
    this.#latest = undefined
    this.#sampler.nextSecond()
    this.#areLimitsFresh = false
  }

  #collect(): void {
    const step = this.#history.stepAt(this.#clock.now())
    for (const connection of this.#usedConnections.splice(0)) {
      const totals = connection.collect()
      step.addConnection(connection, totals)
      this.#costs.set(connection.peer, (this.#costs.get(connection.peer) ?? 0) + costOf(totals))
    }
    for (const tally of this.#usedPrefixes.splice(0)) step.addPrefix(tally.prefix, tally.collect())
  }
}
