import { MILLISECOND_COST, REQUEST_COST } from '../../../base/index.ts'

/** The positions in {@link LoadTotals}. Members send them to each other, so they never change. */
export const Measure = {
  requests: 0,
  refused: 1,
  delayed: 2,
  writtenBytes: 3,
  sentBytes: 4,
  busyMs: 5,
  writeMs: 6,
  writes: 7,
  events: 8,
  leases: 9,
  watchers: 10,
} as const

/** A position in {@link LoadTotals}. */
export type LoadMeasure = (typeof Measure)[keyof typeof Measure]

/** One sum for each {@link Measure}; proto/keelson/load.proto explains them. */
export type LoadTotals = number[]

const ZEROS = Object.keys(Measure).map(() => 0)
/** The cost of an event beyond its bytes and its time, and of a watcher for being open. */
const EVENT_COST = REQUEST_COST / 16

/** Totals that are all 0. */
export function noTotals(): LoadTotals {
  return ZEROS.slice()
}

/** Adds `more` to `totals`, and returns `totals`. */
export function addTotals(totals: LoadTotals, more: readonly number[]): LoadTotals {
  for (let at = 0; at < ZEROS.length; at++) totals[at] = (totals[at] ?? 0) + (more[at] ?? 0)
  return totals
}

/** Adds `more` to the totals of one key of a map. */
export function addTotalsAt<Key>(
  map: Map<Key, LoadTotals>,
  key: Key,
  more: readonly number[],
): void {
  map.set(key, addTotals(map.get(key) ?? noTotals(), more))
}

/** One measure of some totals. */
export function totalOf(totals: readonly number[], measure: LoadMeasure): number {
  return totals[measure] ?? 0
}

/** The work that the totals stand for, in the unit of `FairQueue`. */
export function costOf(totals: readonly number[]): number {
  const of = (measure: LoadMeasure): number => totalOf(totals, measure)
  return (
    of(Measure.requests) * REQUEST_COST +
    of(Measure.writtenBytes) +
    of(Measure.sentBytes) +
    of(Measure.busyMs) * MILLISECOND_COST +
    (of(Measure.events) + of(Measure.watchers)) * EVENT_COST
  )
}

/** How large a part of `all` some totals are, by the measure in which they are largest. */
export function largestShare(totals: readonly number[], all: readonly number[]): number {
  let share = costOf(totals) / (costOf(all) || 1)
  for (const measure of NOTABLE) {
    share = Math.max(share, totalOf(totals, measure) / (totalOf(all, measure) || 1))
  }
  return share
}

/** A client or a prefix that leads in one of these is worth a row, whatever its cost. */
const NOTABLE = [Measure.requests, Measure.writtenBytes, Measure.leases, Measure.watchers] as const
