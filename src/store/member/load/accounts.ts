import type { ClientPath } from '../../../base/index.ts'
import { Measure, noTotals, type LoadMeasure, type LoadTotals } from './counts.ts'

/** Longer names are cut, so that a client cannot fill the memory with them. */
const NAME_LENGTH_MAX = 200

/** What a call tells about its client. The member's own requests have no `peer`. */
export interface LoadCaller {
  readonly peer?: string | undefined
  readonly commonName?: string | undefined
  readonly author?: { readonly username: string } | undefined
  readonly metadata?: ReadonlyMap<string, string> | undefined
  /** The request is counted, but none of the operator's limits refuses it. */
  readonly isUnlimited?: boolean | undefined
}

/** Where the costs of one request or watcher are counted. */
export interface LoadAccount {
  readonly connection: ClientConnection
  add(measure: LoadMeasure, amount: number): void
}

/** The user that has logged in, or else the name in the certificate, or else nothing. */
export function userOf({ author, commonName }: LoadCaller): string {
  return author?.username ?? commonName ?? ''
}

/** Totals that the ledger has not collected yet. The first amount after a collection tells it. */
export class LoadTally {
  #totals: LoadTotals | undefined = undefined
  readonly #onFirst: (tally: this) => void

  constructor(onFirst: (tally: never) => void) {
    this.#onFirst = onFirst as (tally: this) => void
  }

  add(measure: LoadMeasure, amount: number): void {
    const totals = this.#totals ?? this.#begin()
    totals[measure] = (totals[measure] ?? 0) + amount
  }

  collect(): LoadTotals {
    const totals = this.#totals ?? noTotals()
    this.#totals = undefined
    return totals
  }

  #begin(): LoadTotals {
    const totals = (this.#totals = noTotals())
    this.#onFirst(this)
    return totals
  }
}

/** The calls of one user on one connection. It is the account of a request that is not sampled. */
export class ClientConnection extends LoadTally implements LoadAccount {
  readonly connection: ClientConnection = this
  readonly user: string
  readonly address: string
  readonly peer: string
  readonly agent: string
  readonly path: ClientPath
  /** The prefix of its latest sampled request. */
  prefix = ''
  /** The time of its latest read, from which the cost of its next one is estimated. */
  readMs = 0

  constructor(caller: LoadCaller, onFirst: (connection: ClientConnection) => void) {
    super(onFirst)
    this.user = userOf(caller)
    this.peer = caller.peer ?? ''
    this.address = addressOf(this.peer)
    this.agent = caller.metadata?.get('user-agent')?.slice(0, NAME_LENGTH_MAX) ?? ''
    this.path = clientPathOf(this.user, this.peer)
  }
}

/** The totals of one prefix. */
export class PrefixTally extends LoadTally {
  readonly prefix: string

  constructor(prefix: string, onFirst: (tally: PrefixTally) => void) {
    super(onFirst)
    this.prefix = prefix
  }
}

/** What a request's reply is charged to. */
export interface ByteAllowance {
  take(bytes: number): void
}

/** The account of a request that is also counted for its prefixes, or for limits. */
export class DetailedAccount implements LoadAccount {
  readonly connection: ClientConnection
  readonly #prefixes: readonly PrefixTally[]
  readonly #weight: number
  readonly #allowances: readonly ByteAllowance[]

  /** The request stands for `weight` requests. Its prefixes share them equally. */
  constructor(
    connection: ClientConnection,
    prefixes: readonly PrefixTally[],
    weight: number,
    allowances: readonly ByteAllowance[],
  ) {
    this.connection = connection
    this.#prefixes = prefixes
    this.#weight = weight / (prefixes.length || 1)
    this.#allowances = allowances
  }

  add(measure: LoadMeasure, amount: number): void {
    this.connection.add(measure, amount)
    for (const prefix of this.#prefixes) prefix.add(measure, amount * this.#weight)
    if (measure !== Measure.sentBytes) return
    for (const allowance of this.#allowances) allowance.take(amount)
  }
}

/** Clients without a name are told apart by their addresses, and each gets a user's share. */
export function clientPathOf(user: string, peer: string): ClientPath {
  const address = addressOf(peer)
  return [user === '' ? `@${address}` : `=${user}`, address, peer]
}

/** The address of `127.0.0.1:2379`, `::ffff:127.0.0.1:2379` or `[::1]:2379`. */
function addressOf(peer: string): string {
  return peer.replace(/:\d+$/, '').replace(/^\[?(?:::ffff:)?|\]$/g, '')
}
