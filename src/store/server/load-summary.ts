import { latin1ToBytes } from '../../base/index.ts'
import {
  addTotals,
  costOf,
  largestShare,
  listedPrefix,
  LOAD_STEP_MS,
  Measure,
  noTotals,
  rollUp,
  totalOf,
  type LoadMeasure,
  type LoadStep,
  type LoadTotals,
  type MemberLoadAnswer,
  type MemberLoadReport,
} from '../member/index.ts'
import type {
  ClientLoad,
  ConnectionLoad,
  LaggingWatch,
  LoadCounts,
  LoadResponse,
  LoadSeries,
  MemberLoad,
  PrefixLoad,
} from '../../proto/index.ts'

const CLIENTS_MAX = 50
const CONNECTIONS_MAX = 10
/** A prefix with less than this share of every measure is counted with its parent. */
const PREFIX_SHARE_MIN = 0.02

/** The user that asks. Prefixes are latin1 strings. */
export interface LoadViewer {
  maySeeUser(user: string): boolean
  /** Whether it may read all keys with the prefix. */
  mayRead(prefix: string): boolean
  countKeys(prefix: string): number
}

/** One step of one member. */
type MemberStep = LoadStep & { readonly member: string }

/** Totals with the age of their step. */
interface AgedTotals {
  readonly age: number
  readonly totals: LoadTotals
}

/** What the rows of a summary are made from. */
interface SummaryInput {
  readonly steps: readonly MemberStep[]
  readonly total: LoadTotals
  readonly stepCount: number
  /** The prefixes that get a row, if the viewer may read them. */
  readonly listed: ReadonlyMap<string, unknown>
  readonly viewer: LoadViewer
}

/** Adds up the members' reports, and leaves out the names that the viewer may not see. */
export function summarizeLoad(
  answers: readonly MemberLoadAnswer[],
  viewer: LoadViewer,
): Omit<LoadResponse, 'header'> {
  const steps = answers.flatMap(({ name: member, report }) =>
    stepsOf(report).map((step) => ({ ...step, member })),
  )
  const coveredMs = Math.max(1, ...answers.map(({ report }) => report?.coveredMs ?? 0))
  const total = sum(steps.map((step) => step.total))
  const stepCount = Math.max(
    Math.ceil(coveredMs / LOAD_STEP_MS),
    ...steps.map(({ age }) => age + 1),
  )
  const listed = rollUp(
    steps.flatMap((step) => step.prefixes),
    PREFIX_SHARE_MIN,
  )
  const input = { steps, total, stepCount, listed, viewer }
  const hidden = [...listed].filter(([prefix]) => !viewer.mayRead(prefix))
  return {
    coveredMs: Math.round(coveredMs),
    stepMs: LOAD_STEP_MS,
    total: countsOf(total),
    ...clientsOf(input),
    prefixes: prefixesOf(input),
    hiddenPrefixes: countsOf(sum(hidden.map(([, totals]) => totals))),
    members: answers.map(memberOf),
    laggingWatches: answers.flatMap((answer) => laggingOf(answer, viewer)),
  }
}

function stepsOf(report: MemberLoadReport | undefined): readonly LoadStep[] {
  return report === undefined ? [] : [...report.steps, report.watches]
}

function clientsOf(input: SummaryInput): Pick<LoadResponse, 'clients' | 'otherClients'> {
  const { steps, total, stepCount, viewer } = input
  const rows = steps.flatMap(({ age, clients }) => clients.map((row) => ({ ...row, age })))
  const visible = rows.filter(({ user }) => viewer.maySeeUser(user))
  const shown = largestGroups(visible, clientKey, total, CLIENTS_MAX)
  const connections = Map.groupBy(
    steps.flatMap(({ member, connections }) => connections.map((row) => ({ ...row, member }))),
    clientKey,
  )
  const clients = shown.map(({ first: { user, address }, rows, totals }): ClientLoad => {
    const own = connections.get(clientKey({ user, address })) ?? []
    const largest = largestGroups(
      own,
      (row) => `${row.peer} ${row.member}`,
      totals,
      CONNECTIONS_MAX,
    )
    return {
      user,
      address,
      counts: countsOf(totals),
      series: seriesOf(rows, stepCount),
      connections: largest.map(({ first, totals }): ConnectionLoad => {
        const prefix = listedPrefix(input.listed, first.prefix)
        const { peer, member, agent } = first
        return {
          peer,
          member,
          agent,
          prefix: shownPrefix(prefix, viewer),
          counts: countsOf(totals),
        }
      }),
    }
  })
  const listed = sum(shown.map(({ totals }) => totals))
  const others = total.map((amount, at) => Math.max(amount - (listed[at] ?? 0), 0))
  return { clients, otherClients: countsOf(others) }
}

function clientKey({ user, address }: { readonly user: string; readonly address: string }): string {
  return `${address} ${user}`
}

/** The `count` groups with the largest shares of `all`, by cost. `first` is the dearest row. */
function largestGroups<Row extends { readonly totals: LoadTotals }>(
  rows: readonly Row[],
  keyOf: (row: Row) => string,
  all: LoadTotals,
  count: number,
): { readonly first: Row; readonly rows: readonly Row[]; readonly totals: LoadTotals }[] {
  return [...Map.groupBy(rows, keyOf).values()]
    .map((group) => {
      const totals = sum(group.map((row) => row.totals))
      const first = group.reduce((a, b) => (costOf(b.totals) > costOf(a.totals) ? b : a))
      return { first, rows: group, totals, share: largestShare(totals, all) }
    })
    .sort((a, b) => b.share - a.share)
    .slice(0, count)
    .sort((a, b) => costOf(b.totals) - costOf(a.totals))
}

function prefixesOf({ steps, stepCount, listed, viewer }: SummaryInput): PrefixLoad[] {
  const rows = steps.flatMap(({ age, prefixes }) =>
    prefixes.map(([prefix, totals]) => ({ age, totals, prefix: listedPrefix(listed, prefix) })),
  )
  const oldestFirst = steps.toSorted((a, b) => b.age - a.age)
  return [...Map.groupBy(rows, ({ prefix }) => prefix)]
    .filter(([prefix]) => viewer.mayRead(prefix))
    .map(([prefix, group]) => ({
      prefix: latin1ToBytes(prefix),
      counts: countsOf(sum(group.map(({ totals }) => totals))),
      series: seriesOf(group, stepCount),
      ...growthOf(prefix, oldestFirst, viewer.countKeys(prefix)),
    }))
    .sort((a, b) => b.counts.cost - a.counts.cost)
}

function growthOf(
  prefix: string,
  oldestFirst: readonly LoadStep[],
  keys: number,
): Pick<PrefixLoad, 'keys' | 'gainedKeys' | 'gainedMs'> {
  for (const { keyCounts } of oldestFirst) {
    const before = keyCounts.find((count) => count.prefix === prefix)
    if (before === undefined) continue
    return { keys, gainedKeys: keys - before.keys, gainedMs: Math.round(before.agoMs) }
  }
  return { keys, gainedKeys: 0, gainedMs: 0 }
}

function memberOf({ id, name, report, error = '' }: MemberLoadAnswer): MemberLoad {
  const { disk, limits } = report ?? {}
  return {
    id,
    name,
    error,
    isLeader: report?.isLeader ?? false,
    counts: countsOf(sum(stepsOf(report).map(({ total }) => total))),
    queuedWrites: report?.queuedWrites ?? 0,
    disk: disk && {
      syncs: disk.syncs,
      medianMicros: micros(disk.medianMs),
      longestMicros: micros(disk.longestMs),
      stalledMicros: micros(disk.stalledMs),
    },
    peers: (report?.peers ?? []).map((peer) => ({
      id: BigInt(peer.id),
      isUp: peer.isUp,
      roundTripMicros: micros(peer.roundTripMs),
      behindEntries: peer.behindEntries,
      behindMs: Math.round(peer.behindMs),
    })),
    dbSizeInUse: report?.dbSizeInUse ?? 0,
    quotaBytes: report?.quotaBytes ?? 0,
    limitsRevision: limits?.revision ?? 0,
    limitsError: limits?.problem ?? '',
  }
}

function laggingOf({ name, report }: MemberLoadAnswer, viewer: LoadViewer): LaggingWatch[] {
  return (report?.lagging ?? [])
    .filter(({ user }) => viewer.maySeeUser(user))
    .map((row) => ({ ...row, member: name, prefix: shownPrefix(row.prefix, viewer) }))
}

function shownPrefix(prefix: string, viewer: LoadViewer): Uint8Array {
  return latin1ToBytes(viewer.mayRead(prefix) ? prefix : '')
}

function seriesOf(rows: readonly AgedTotals[], stepCount: number): LoadSeries {
  const steps = Array.from({ length: stepCount }, noTotals)
  for (const { age, totals } of rows) addTotals(steps.at(-1 - age) ?? noTotals(), totals)
  const counts = steps.map(countsOf)
  return {
    requests: counts.map(({ requests }) => requests),
    bytes: counts.map(({ writtenBytes, sentBytes }) => writtenBytes + sentBytes),
    busyMicros: counts.map(({ busyMicros }) => busyMicros),
    events: counts.map(({ events }) => events),
    cost: counts.map(({ cost }) => cost),
  }
}

function countsOf(totals: LoadTotals): LoadCounts {
  const whole = (measure: LoadMeasure): number => Math.round(totalOf(totals, measure))
  return {
    requests: whole(Measure.requests),
    refused: whole(Measure.refused),
    delayed: whole(Measure.delayed),
    writtenBytes: whole(Measure.writtenBytes),
    sentBytes: whole(Measure.sentBytes),
    busyMicros: micros(totalOf(totals, Measure.busyMs)),
    writeMicros: micros(totalOf(totals, Measure.writeMs)),
    writes: whole(Measure.writes),
    events: whole(Measure.events),
    leases: whole(Measure.leases),
    watchers: whole(Measure.watchers),
    cost: Math.round(costOf(totals)),
  }
}

function sum(all: readonly LoadTotals[]): LoadTotals {
  return all.reduce((totals, more) => addTotals(totals, more), noTotals())
}

function micros(ms: number): number {
  return Math.round(ms * 1000)
}
