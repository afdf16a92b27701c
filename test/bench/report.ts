import { cpus } from 'node:os'
import { title } from './case.ts'
import type { BenchResult, Comparison } from './compare.ts'
import type { Contender } from '../harness/store/contender.ts'
import { METRICS, type Figures, type MetricName } from './figures.ts'
import { CLIENTS_PER_CONNECTION } from './go/tool.ts'
import { judge, type Judged } from './judge.ts'
import { KEYS } from './load/loads.ts'
import { tableLines } from '../../src/base/terminal/table.ts'

const LOAD_COLUMNS = ['rate', 'cpu', 'p50', 'p99', 'p999', 'rss', 'written', 'ownCpu'] as const
/** Metrics shown in the second table even without a target. */
const OTHERS: readonly MetricName[] = [
  'disk',
  'serving',
  'gap',
  'stall',
  'sync',
  'growth',
  'systemCalls',
  'polls',
  'futexes',
  'wakeUps',
  'allocated',
]
const GO_METHOD = `"Go" is etcd's benchmark tool over all endpoints, with a connection per ${CLIENTS_PER_CONNECTION} clients.`

/** Formats the result as two tables: the loads, then targets and other metrics. */
export function showResult(contenders: readonly Contender[], result: BenchResult): string {
  const { comparisons, failed, skipped } = result
  const judged = judge(contenders, comparisons)
  const shown = judged.filter(({ mark, metric }) => mark !== undefined || OTHERS.includes(metric))
  return [
    heading(contenders),
    `${KEYS.toLocaleString('en')} keys unless a case says otherwise. Values are the median of all rounds.`,
    ...(comparisons.some(({ on }) => on.name.startsWith('Go ')) ? [GO_METHOD] : []),
    ...tableOfLoads(contenders, comparisons),
    ...tableOfMarks(contenders, shown),
    ...skipped.map((text) => `skipped: ${text}`),
    ...failed.map((text) => `FAILED: ${text}`),
  ].join('\n')
}

/** Formats the result of `--cluster` as one table. */
export function showClusterResult(
  contenders: readonly Contender[],
  result: BenchResult,
  method: string,
): string {
  return [
    heading(contenders),
    method,
    ...tableOfMarks(contenders, judge(contenders, result.comparisons)),
    ...result.failed.map((text) => `FAILED: ${text}`),
  ].join('\n')
}

/** Formats the result as JSON. */
export function resultJson(contenders: readonly Contender[], result: BenchResult): string {
  const { comparisons, failed, skipped } = result
  const servers = contenders.map(({ name, version }) => ({ name, version }))
  const cases = comparisons.map(({ figures, on }) => {
    const { keys, members, name } = on
    return { title: title(on), name, members, keys, figures }
  })
  const judged = judge(contenders, comparisons)
  return JSON.stringify({ servers, machine: machine(), cases, judged, skipped, failed })
}

/** Names the servers and the machine. */
export function heading(contenders: readonly Contender[]): string {
  const names = contenders.map(({ name, version }) => `${name} ${version}`).join(', ')
  const { cores, node } = machine()
  const scope = contenders.some(({ name }) => name === 'etcd3')
    ? "CPU covers the client's process."
    : 'CPU, memory and disk cover all server processes.'
  return `${names}; ${cores} cores, Node ${node}. ${scope}`
}

/** What the figures were measured on. */
export function machine(): { readonly cores: number; readonly cpu: string; readonly node: string } {
  const cores = cpus()
  return { cores: cores.length, cpu: cores[0]?.model ?? '', node: process.versions.node }
}

function tableOfLoads(
  contenders: readonly Contender[],
  comparisons: readonly Comparison[],
): readonly string[] {
  const loads = comparisons.filter(({ figures }) => figures.some((one) => one?.rate !== undefined))
  if (loads.length === 0) return []
  const columns = LOAD_COLUMNS.map((name) => METRICS[name].title)
  const table: string[][] = [['load', 'server', ...columns, 'CPU ratio']]
  for (const { figures, on } of loads) {
    const [ours, theirs] = figures
    for (const [at, one] of figures.entries()) {
      const values = LOAD_COLUMNS.map((name) => show(name, one?.[name]))
      const ratio = at === 0 ? showRatio(ratioOf('cpu', ours, theirs)) : ''
      table.push([at === 0 ? title(on) : '', contenders[at]?.name ?? '', ...values, ratio])
    }
  }
  return [tableLines(table, { rules: 'head' }).join('\n')]
}

function tableOfMarks(
  contenders: readonly Contender[],
  judged: readonly Judged[],
): readonly string[] {
  if (judged.length === 0) return []
  const names = contenders.map(({ name }) => name)
  const head = ['case', 'figure', ...names, 'ratio', 'must', 'aim', 'reached']
  const table: string[][] = [head]
  for (const { case: name, mark, metric, ours, ratio, theirs } of judged) {
    const values = [ours, theirs].slice(0, names.length).map((value) => show(metric, value))
    // A ratio target does not apply without a second server.
    const isAlone = mark?.reached === 'alone'
    const marks = isAlone ? ['', ''] : [mark?.must, mark?.aim].map((at) => showMark(metric, at))
    const far = isAlone ? 'not compared' : (mark?.reached ?? '')
    table.push([name, METRICS[metric].title, ...values, showRatio(ratio), ...marks, far])
  }
  return [tableLines(table, { rules: 'head' }).join('\n')]
}

/** The style of a table without colours. */

function ratioOf(
  name: MetricName,
  ours: Figures | undefined,
  theirs: Figures | undefined,
): number | undefined {
  const a = ours?.[name]
  const b = theirs?.[name]
  return a === undefined || b === undefined ? undefined : a / b
}

/** Formats a value with the digits of its metric. */
export function show(name: MetricName, value: number | undefined): string {
  return value === undefined ? '' : value.toFixed(METRICS[name].digits)
}

function showRatio(ratio: number | undefined): string {
  return ratio === undefined ? '' : ratio.toPrecision(2)
}

function showMark(name: MetricName, mark: number | undefined): string {
  if (mark === undefined || mark === Infinity) return ''
  return `${METRICS[name].moreIsBetter ? '≥' : '≤'} ${mark}`
}
