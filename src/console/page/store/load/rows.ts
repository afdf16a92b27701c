import type {
  ConsoleClientLoad,
  ConsoleLoadRates,
  ConsoleLoadSeries,
} from '../../../protocol/index.ts'
import { lineColor, type ChartPoint, type ChartSeries } from '../../kit/chart-data.ts'
import { bytesText, countText } from '../../kit/format.ts'

/** How many of the largest rows a chart shows. */
const CHARTED = 5

/** A client or a prefix in a chart. */
export interface NamedSeries {
  readonly name: string
  readonly series: ConsoleLoadSeries
}

/** The columns that all tables of load have, with the text of a cell. */
export const RATE_COLUMNS: Readonly<Record<string, (rates: ConsoleLoadRates) => string>> = {
  Share: ({ share }) => `${Math.round(100 * share)} %`,
  'Requests/s': ({ requests }) => rateText(requests),
  'Refused/s': ({ refused }) => rateText(refused),
  'Written/s': ({ writtenBytes }) => bytesText(writtenBytes),
  'Sent/s': ({ sentBytes }) => bytesText(sentBytes),
  'Busy ms/s': ({ busyMs }) => rateText(busyMs),
  'Events/s': ({ events }) => rateText(events),
  'Leases/s': ({ leases }) => rateText(leases),
  Watchers: ({ watchers }) => countText(watchers),
}

/** `1,234`, `2.5`, `0.017`: a rare request does not show as none. */
export function rateText(rate: number): string {
  return rate >= 10 ? countText(Math.round(rate)) : String(Number(rate.toPrecision(2)))
}

/** `alice at 10.0.0.1`, or the one of the two that the client has. */
export function clientName({ user, address }: ConsoleClientLoad): string {
  return [user, address].filter((part) => part !== '').join(' at ')
}

/** The lines and points of one measure, for the rows that are largest in it. */
export function loadChartOf(
  rows: readonly NamedSeries[],
  times: readonly number[],
  measure: keyof ConsoleLoadSeries,
): { readonly lines: readonly ChartSeries[]; readonly points: readonly ChartPoint[] } {
  const sizeOf = ({ series }: NamedSeries): number =>
    series[measure].reduce((sum, rate) => sum + rate, 0)
  const charted = rows.toSorted((a, b) => sizeOf(b) - sizeOf(a)).slice(0, CHARTED)
  return {
    lines: charted.map(({ name }, at) => ({ id: String(at), label: name, color: lineColor(at) })),
    points: times.map((time, step) => ({
      time,
      values: Object.fromEntries(charted.map(({ series }, at) => [at, series[measure][step]])),
    })),
  }
}
