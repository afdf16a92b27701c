import type { ClientConnection } from './accounts.ts'
import {
  addTotals,
  addTotalsAt,
  largestShare,
  Measure,
  noTotals,
  totalOf,
  type LoadTotals,
} from './counts.ts'
import { rollUp, withParents } from './prefixes.ts'

/** The history has steps of this length, for this long. */
export const LOAD_STEP_MS = 5000
export const LOAD_HISTORY_MS = 300_000

/** The rows of each kind that a finished step keeps, and that the current one may have. */
const ROWS_KEPT = 32
const ROWS_MAX = 1024
const PREFIX_SHARE_KEPT = 0.01

/** A user at an address. */
export interface ClientRow {
  readonly user: string
  readonly address: string
  readonly totals: LoadTotals
}

/** One connection of a client. */
export interface ConnectionRow extends ClientRow {
  readonly peer: string
  readonly agent: string
  readonly prefix: string
}

/** What a member has counted in one step, as plain data. Small clients are only in `total`. */
export interface LoadStep {
  /** How many steps have begun since this one. */
  readonly age: number
  readonly total: LoadTotals
  readonly clients: readonly ClientRow[]
  readonly connections: readonly ConnectionRow[]
  readonly prefixes: readonly (readonly [string, LoadTotals])[]
  /**
   * From the step's end, for the prefixes that were written to. Their parents have a count too,
   * because a summary may add the prefixes to those.
   */
  readonly keyCounts: readonly KeyCount[]
}

/** How many keys a prefix had some time ago. */
export interface KeyCount {
  readonly prefix: string
  readonly keys: number
  readonly agoMs: number
}

interface FinishedStep extends Omit<LoadStep, 'age' | 'keyCounts'> {
  readonly index: number
  readonly countedAt: number
  readonly keyCounts: readonly Omit<KeyCount, 'agoMs'>[]
}

/** Sums the counts of one step, in bounded memory. */
export class LoadStepBuilder {
  readonly #total = noTotals()
  #clients = new Map<string, ClientRow>()
  #connections = new Map<string, ConnectionRow>()
  #prefixes = new Map<string, LoadTotals>()

  addConnection(connection: ClientConnection, totals: LoadTotals): void {
    const { user, address, peer, agent, prefix } = connection
    addTotals(this.#total, totals)
    addRow(this.#clients, `${address} ${user}`, { user, address }, totals)
    addRow(this.#connections, `${peer} ${user}`, { user, address, peer, agent, prefix }, totals)
    if (this.#connections.size <= ROWS_MAX && this.#clients.size <= ROWS_MAX) return
    this.#clients = largest(this.#clients, this.#total, ROWS_MAX / 2)
    this.#connections = largest(this.#connections, this.#total, ROWS_MAX / 2)
  }

  addPrefix(prefix: string, totals: LoadTotals): void {
    addTotalsAt(this.#prefixes, prefix, totals)
    if (this.#prefixes.size > ROWS_MAX) this.#prefixes = rollUp(this.#prefixes, PREFIX_SHARE_KEPT)
  }

  /** The step so far. Later additions may change its totals. */
  build(): Omit<LoadStep, 'age' | 'keyCounts'> {
    return {
      total: this.#total,
      clients: [...largest(this.#clients, this.#total, ROWS_KEPT).values()],
      connections: [...largest(this.#connections, this.#total, ROWS_KEPT).values()],
      prefixes: [...rollUp(this.#prefixes, PREFIX_SHARE_KEPT)],
    }
  }
}

function addRow<Labels extends object>(
  rows: Map<string, Labels & { readonly totals: LoadTotals }>,
  key: string,
  labels: Labels,
  totals: LoadTotals,
): void {
  rows.set(key, { ...labels, totals: addTotals(rows.get(key)?.totals ?? noTotals(), totals) })
}

/** The `count` rows with the largest shares of `all`. */
function largest<Row extends { readonly totals: LoadTotals }>(
  rows: ReadonlyMap<string, Row>,
  all: LoadTotals,
  count: number,
): Map<string, Row> {
  const ranked = [...rows].map((entry) => ({ entry, share: largestShare(entry[1].totals, all) }))
  ranked.sort((a, b) => b.share - a.share)
  return new Map(ranked.slice(0, count).map(({ entry }) => entry))
}

/** The steps of the last five minutes. */
export class LoadHistory {
  readonly #countKeys: (prefix: string) => number
  #finished: readonly FinishedStep[] = []
  #current: { readonly index: number; readonly builder: LoadStepBuilder } | undefined

  constructor(countKeys: (prefix: string) => number) {
    this.#countKeys = countKeys
  }

  /** The step that takes the counts at this time. */
  stepAt(now: number): LoadStepBuilder {
    const index = Math.floor(now / LOAD_STEP_MS)
    if (this.#current?.index === index) return this.#current.builder
    if (this.#current !== undefined) {
      const step = this.#current.builder.build()
      const written = step.prefixes
        .filter(([, totals]) => totalOf(totals, Measure.writtenBytes) > 0)
        .flatMap(([prefix]) => withParents(prefix))
      const keyCounts = [...new Set(written)].map((prefix) => ({
        prefix,
        keys: this.#countKeys(prefix),
      }))
      const oldest = index - LOAD_HISTORY_MS / LOAD_STEP_MS
      const kept = this.#finished.filter((finished) => finished.index >= oldest)
      this.#finished = [...kept, { ...step, keyCounts, countedAt: now, index: this.#current.index }]
    }
    this.#current = { index, builder: new LoadStepBuilder() }
    return this.#current.builder
  }

  /** The current step, and the `count` steps before it. Those without any load are left out. */
  steps(now: number, count: number): LoadStep[] {
    const current = { ...this.stepAt(now).build(), keyCounts: [], age: 0 }
    const newest = Math.floor(now / LOAD_STEP_MS)
    const finished = this.#finished.map(({ index, countedAt, ...step }) => ({
      ...step,
      age: newest - index,
      keyCounts: step.keyCounts.map((keyCount) => ({ ...keyCount, agoMs: now - countedAt })),
    }))
    return [...finished.filter(({ age }) => age <= count), current]
  }
}
