import type { ByteString } from './store-calls.ts'

/** A load as rates per second, except where a field says otherwise. */
export interface ConsoleLoadRates {
  /** Its part of the cluster's cost, from 0 to 1. */
  readonly share: number
  readonly requests: number
  readonly refused: number
  readonly writtenBytes: number
  readonly sentBytes: number
  /** The members' time. */
  readonly busyMs: number
  readonly events: number
  readonly leases: number
  /** The number that are open now. */
  readonly watchers: number
}

/** Rates per second at the report's `times`. */
export interface ConsoleLoadSeries {
  readonly requests: readonly number[]
  readonly bytes: readonly number[]
}

/** One connection of a client. */
export interface ConsoleConnectionLoad {
  readonly peer: string
  readonly member: string
  readonly agent: string
  readonly prefix: ByteString
  readonly rates: ConsoleLoadRates
}

/** A user at an address. The user is empty without a login or a certificate. */
export interface ConsoleClientLoad {
  readonly user: string
  readonly address: string
  readonly rates: ConsoleLoadRates
  readonly series: ConsoleLoadSeries
  readonly connections: readonly ConsoleConnectionLoad[]
}

/** The keys with a prefix that no longer prefix of the report has. */
export interface ConsolePrefixLoad {
  readonly prefix: ByteString
  readonly keys: number
  readonly rates: ConsoleLoadRates
  readonly series: ConsoleLoadSeries
}

/** The load of the whole cluster. Rows are sorted by their share, the largest first. */
export interface ConsoleStoreLoad {
  readonly coveredMs: number
  /** The end of each step of the series, in milliseconds since the epoch. */
  readonly times: readonly number[]
  readonly total: ConsoleLoadRates
  readonly clients: readonly ConsoleClientLoad[]
  /** The clients that are too small to list, or that the user may not see. */
  readonly otherClients: ConsoleLoadRates
  readonly prefixes: readonly ConsolePrefixLoad[]
  /** The prefixes that the user may not read. */
  readonly hiddenPrefixes: ConsoleLoadRates
  /** The members whose load is missing. */
  readonly missing: readonly { readonly name: string; readonly problem: string }[]
}

/** The calls for the store's load. */
export interface ConsoleLoadCalls {
  /** A report of the last `seconds` every few seconds. Null if the store does not count load. */
  'store.load': { params: { readonly seconds: number }; item: ConsoleStoreLoad | null }
}
