import { bytesToLatin1, printable, showId, sleep } from '../../../base/index.ts'
import { unlessUnimplemented } from '../../../client/index.ts'
import {
  method,
  type LoadCounts,
  type LoadResponse,
  type LoadSeries,
} from '../../../proto/index.ts'
import type {
  ConsoleLoadCalls,
  ConsoleLoadRates,
  ConsoleLoadSeries,
  ConsoleStoreLoad,
} from '../../protocol/index.ts'
import type { ConsoleCallHandlers, ConsoleStoreAccess } from '../call.ts'
import { wholeNumber } from './params.ts'

const reportMethod = method('keelson.load.Load', 'Report')
/** The store counts in steps of this length, so an earlier report would add no point. */
const REPORT_MS = 5000

/** The handlers of the calls for the store's load. */
export const loadHandlers: ConsoleCallHandlers<ConsoleLoadCalls, ConsoleStoreAccess> = {
  async *'store.load'(params, { client, clock, signal }) {
    const request = { seconds: wholeNumber(params.seconds, 'the time') }
    for (;;) {
      const report = await client.call(reportMethod, request, { signal }).catch(unlessUnimplemented)
      // It keeps asking, because an upgrade may bring the call.
      yield report === undefined ? null : storeLoadOf(report, clock.wallTime())
      await sleep(clock, REPORT_MS, signal)
    }
  },
}

/** Turns the sums of a report that was made at `now` into rates. */
export function storeLoadOf(report: LoadResponse, now: number): ConsoleStoreLoad {
  const { coveredMs, stepMs, clients, prefixes } = report
  const rates = (counts: LoadCounts | undefined): ConsoleLoadRates => ratesOf(counts, report)
  // The last step is still under way, and would show as a drop.
  const finished = (sums: readonly number[] = []): number[] =>
    sums.slice(0, -1).map((sum) => (sum * 1000) / stepMs)
  const series = (sums: LoadSeries | undefined): ConsoleLoadSeries => ({
    requests: finished(sums?.requests),
    bytes: finished(sums?.bytes),
  })
  const steps = finished((clients[0] ?? prefixes[0])?.series?.requests)
  const lastEnd = now - (coveredMs % stepMs)
  return {
    coveredMs,
    times: steps.map((_, at) => lastEnd - (steps.length - 1 - at) * stepMs),
    total: rates(report.total),
    clients: clients.map((client) => ({
      user: printable(client.user),
      address: printable(client.address),
      rates: rates(client.counts),
      series: series(client.series),
      connections: client.connections.map(({ peer, member, agent, prefix, counts }) => ({
        peer: printable(peer),
        member: printable(member),
        agent: printable(agent),
        prefix: bytesToLatin1(prefix),
        rates: rates(counts),
      })),
    })),
    otherClients: rates(report.otherClients),
    prefixes: prefixes.map((row) => ({
      prefix: bytesToLatin1(row.prefix),
      keys: row.keys,
      rates: rates(row.counts),
      series: series(row.series),
    })),
    hiddenPrefixes: rates(report.hiddenPrefixes),
    missing: report.members
      .filter(({ error }) => error !== '')
      .map(({ id, name, error }) => ({ name: printable(name) || showId(id), problem: error })),
  }
}

function ratesOf(counts: LoadCounts | undefined, report: LoadResponse): ConsoleLoadRates {
  const perSecond = (sum = 0): number => (sum * 1000) / report.coveredMs
  return {
    // The counts of prefixes are estimates, and can exceed the total.
    share: Math.min((counts?.cost ?? 0) / (report.total?.cost || 1), 1),
    requests: perSecond(counts?.requests),
    refused: perSecond(counts?.refused),
    writtenBytes: perSecond(counts?.writtenBytes),
    sentBytes: perSecond(counts?.sentBytes),
    busyMs: perSecond(counts?.busyMicros) / 1000,
    events: perSecond(counts?.events),
    leases: perSecond(counts?.leases),
    watchers: counts?.watchers ?? 0,
  }
}
