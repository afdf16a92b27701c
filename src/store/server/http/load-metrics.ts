import { isUtf8 } from 'node:buffer'
import type { Registry } from 'prom-client'
import { bytesToLatin1, printable } from '../../../base/index.ts'
import type { LoadStep, MemberLoadReport } from '../../member/index.ts'
import type { LoadCounts } from '../../../proto/index.ts'
import { summarizeLoad, type LoadViewer } from '../load-summary.ts'
import { addScraped } from './scraped.ts'

const PERIOD_MS = 60_000
/** How many clients, and how many prefixes, have series. */
const LARGEST = 5

/** What the metrics of clients and prefixes are read from. */
export interface LoadMetricsSource {
  readonly report: (periodMs: number) => MemberLoadReport
  /** Whether every reader of the metrics, which need no login, may also read all keys. */
  readonly mayShowPrefixes: () => boolean
}

/** A client's address or a prefix, with its load. */
interface LabelledLoad {
  readonly label: string
  readonly counts: LoadCounts
}

/** The largest clients and prefixes of one member. */
export interface LargestLoads {
  readonly seconds: number
  readonly totalCost: number
  readonly client: readonly LabelledLoad[]
  readonly prefix: readonly LabelledLoad[]
}

const LABEL_NAMES = { client: 'address', prefix: 'prefix' } as const

const GAUGES: readonly {
  readonly name: string
  readonly help: string
  readonly read: (counts: LoadCounts, all: LargestLoads) => number
}[] = [
  {
    name: 'cost_ratio',
    help: "Share of this member's load in the last minute",
    read: ({ cost }, { totalCost }) => Math.min(cost / (totalCost || 1), 1),
  },
  {
    name: 'requests_per_second',
    help: 'Rate of requests in the last minute',
    read: ({ requests }, { seconds }) => requests / seconds,
  },
  {
    name: 'refused_per_second',
    help: 'Rate of refused requests in the last minute',
    read: ({ refused }, { seconds }) => refused / seconds,
  },
  {
    name: 'bytes_per_second',
    help: 'Rate of bytes written and sent in the last minute',
    read: ({ writtenBytes, sentBytes }, { seconds }) => (writtenBytes + sentBytes) / seconds,
  },
  { name: 'watchers', help: 'Number of open watchers', read: ({ watchers }) => watchers },
]

/** Registers the gauges. All of them call `read`, so it must not compute anything. */
export function addLoad(read: () => LargestLoads | undefined, registry: Registry): void {
  for (const kind of ['client', 'prefix'] as const) {
    const labelName = LABEL_NAMES[kind]
    for (const gauge of GAUGES) {
      addScraped(registry, {
        name: `keelson_load_${kind}_${gauge.name}`,
        type: 'gauge',
        help: `${gauge.help}, by ${labelName}, for the ${LARGEST} with the most load.`,
        labelNames: [labelName],
        read: () => {
          const all = read()
          if (all === undefined) return []
          return all[kind].map(({ label, counts }) => [
            { [labelName]: label },
            gauge.read(counts, all),
          ])
        },
      })
    }
  }
}

/** The largest clients and prefixes of the last minute. */
export function readLargestLoads({ report, mayShowPrefixes }: LoadMetricsSource): LargestLoads {
  const own = report(PERIOD_MS)
  const showsPrefixes = mayShowPrefixes()
  const viewer: LoadViewer = {
    maySeeUser: () => true,
    mayRead: () => showsPrefixes,
    // No gauge shows the number of keys, and counting them takes time.
    countKeys: () => 0,
  }
  const anonymous = { ...own, steps: own.steps.map(byAddress), watches: byAddress(own.watches) }
  const summary = summarizeLoad([{ id: 0n, name: '', report: anonymous }], viewer)
  return {
    seconds: summary.coveredMs / 1000,
    totalCost: summary.total?.cost ?? 0,
    client: largestOf(summary.clients, ({ address }) => printable(address)),
    prefix: largestOf(summary.prefixes, ({ prefix }) => prefixLabel(prefix)),
  }
}

/** The names of other users are for root only, so the users at one address count as one client. */
function byAddress(step: LoadStep): LoadStep {
  return { ...step, clients: step.clients.map((row) => ({ ...row, user: '' })), connections: [] }
}

function largestOf<Row extends { readonly counts?: LoadCounts | undefined }>(
  byCost: readonly Row[],
  labelOf: (row: Row) => string,
): LabelledLoad[] {
  return byCost
    .slice(0, LARGEST)
    .flatMap((row) => (row.counts === undefined ? [] : { label: labelOf(row), counts: row.counts }))
}

/** Prometheus rejects a whole scrape for one label that is not UTF-8. */
function prefixLabel(prefix: Uint8Array): string {
  // A doubled backslash keeps the labels of different prefixes apart.
  const bytes = bytesToLatin1(prefix).replaceAll('\\', '\\\\')
  const text = isUtf8(prefix)
    ? Buffer.from(bytes, 'latin1').toString()
    : bytes.replaceAll(/[\x80-\xff]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`)
  return printable(text)
}
