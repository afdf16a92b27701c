// The screen and the JSON of `top --clients` and `top --prefixes`. Pure.
import { bytesText, bytesToText, printable, showId, textToBytes } from '../../../base/index.ts'
import type {
  ClientLoad,
  ConnectionLoad,
  LoadCounts,
  LoadResponse,
  LoadSeries,
  PrefixLoad,
} from '../../../proto/index.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { chart, rate } from '../output/top-screen.ts'
import { keyText } from '../past/key-text.ts'
import { memberName } from './report.ts'
import { paint } from '../../../base/terminal/paint.ts'

/** Which tables to show. */
export interface LoadTables {
  readonly clients: boolean
  readonly prefixes: boolean
}

/** How to draw the screen. `linesMax` is Infinity for a pipe. */
export interface LoadScreenOptions extends LoadTables {
  readonly colors: boolean
  readonly linesMax: number
}

/** A client or a prefix. Its texts are printable. */
interface LoadRow {
  readonly name: string
  readonly counts: LoadCounts | undefined
  readonly series?: LoadSeries | undefined
  readonly keys?: string
  /** The lines below the row. */
  readonly details?: readonly string[]
}

interface LoadColumn {
  readonly head: string
  /** Empty if there is nothing to tell. A column of empty cells is left out, to fit a terminal. */
  readonly cell: (row: LoadRow) => string
}

const SHARE_WIDTH = 5
/** A longer name gets a line of its own, because a name that is cut cannot be pasted. */
const NAME_WIDTH_MAX = 32
const TREND_WIDTH = 6
const CONNECTIONS_SHOWN = 4
/** Beyond a client's first connection, those with a smaller share of the load are left out. */
const CONNECTION_SHARE_MIN = 0.01

/** A summary line, the members without a report, and the chosen tables. */
export function loadScreen(load: LoadResponse, options: LoadScreenOptions): string[] {
  const { requests = 0, writtenBytes = 0, sentBytes = 0 } = load.total ?? {}
  const head = [
    `last ${Math.round(load.coveredMs / 1000)} s  ${rate(perSecond(requests, load))} requests/s  ` +
      `written ${byteRate(writtenBytes, load)}/s  sent ${byteRate(sentBytes, load)}/s`,
    ...load.members
      .filter(({ error }) => error !== '')
      .map((member) => printable(`not counted: member ${memberName(member)}: ${member.error}`)),
  ]
  const tables = [
    ...(options.clients ? [{ title: 'CLIENT', rows: clientRows(load) }] : []),
    ...(options.prefixes ? [{ title: 'PREFIX', rows: prefixRows(load) }] : []),
  ]
  const linesMax = Math.floor((options.linesMax - head.length) / tables.length) - 1
  return [
    ...head,
    ...tables.flatMap(({ title, rows }) => {
      const lines = tableLines(title, rows, load, options.colors)
      if (lines.length <= linesMax) return ['', ...lines]
      return ['', ...lines.slice(0, linesMax - 1), '(add | cat to the command to see all rows)']
    }),
  ]
}

function clientRows(load: LoadResponse): LoadRow[] {
  const rows = load.clients.map((client): LoadRow => {
    const details = client.connections
      .filter(({ counts }, at) => at === 0 || shareOf(counts, load) >= CONNECTION_SHARE_MIN)
      .slice(0, CONNECTIONS_SHOWN)
      .map((connection) => connectionLine(connection, load))
    return { name: clientName(client), counts: client.counts, series: client.series, details }
  })
  return [...rows, ...restRow('(other clients)', load.otherClients)]
}

function clientName({ user, address }: ClientLoad): string {
  if (address === '') return user === '' ? '(no address)' : nameText(user)
  return user === '' ? printable(address) : `${nameText(user)} at ${printable(address)}`
}

function connectionLine(connection: ConnectionLoad, load: LoadResponse): string {
  const { peer, member, agent, prefix, counts } = connection
  const port = /(?<!^unix):(\d+)$/.exec(peer)?.[1]
  const bytes = (counts?.writtenBytes ?? 0) + (counts?.sentBytes ?? 0)
  const facts = [
    printable(`${port === undefined ? peer : `port ${port}`} to ${member}`),
    ...(prefix.length > 0 ? [`prefix ${keyText(prefix)}`] : []),
    `${rate(perSecond(counts?.requests ?? 0, load))} req/s`,
    ...(bytes > 0 ? [`${byteRate(bytes, load)}/s`] : []),
    ...(agent === '' ? [] : [`agent ${nameText(agent)}`]),
  ]
  return `${' '.repeat(SHARE_WIDTH)}  ${shareText(counts, load).padStart(4)} ${facts.join(', ')}`
}

function prefixRows(load: LoadResponse): LoadRow[] {
  const rows = load.prefixes.map((row): LoadRow => {
    const name = row.prefix.length === 0 ? '(other keys)' : keyText(row.prefix)
    return { name, counts: row.counts, series: row.series, keys: keysText(row) }
  })
  return [...rows, ...restRow('(keys you may not read)', load.hiddenPrefixes)]
}

/** The count of the empty prefix is that of the whole store, which its row is not about. */
function keysText({ prefix, keys, gainedKeys }: PrefixLoad): string {
  if (prefix.length === 0) return ''
  return gainedKeys === 0 ? String(keys) : `${keys} (${gainedKeys > 0 ? '+' : ''}${gainedKeys})`
}

function restRow(name: string, counts: LoadCounts | undefined): LoadRow[] {
  return counts === undefined || counts.cost === 0 ? [] : [{ name, counts }]
}

function columnsOf(load: LoadResponse): LoadColumn[] {
  const column = (
    head: string,
    measure: keyof LoadCounts,
    text: (count: number) => string = String,
  ): LoadColumn => ({
    head,
    cell: ({ counts }) => (counts?.[measure] ? text(counts[measure]) : ''),
  })
  return [
    { head: 'TREND', cell: ({ series }) => trend(series?.cost ?? []) },
    column('REQ/S', 'requests', (count) => rate(perSecond(count, load))),
    column('WRITE/S', 'writtenBytes', (count) => byteRate(count, load)),
    column('SEND/S', 'sentBytes', (count) => byteRate(count, load)),
    column('REFUSED', 'refused'),
    column('EVENTS/S', 'events', (count) => rate(perSecond(count, load))),
    column('WATCHERS', 'watchers'),
    column('LEASES', 'leases'),
    { head: 'KEYS', cell: ({ keys = '' }) => keys },
  ]
}

function tableLines(
  title: string,
  rows: readonly LoadRow[],
  load: LoadResponse,
  colors: boolean,
): string[] {
  if (rows.length === 0) return [`No ${title.toLowerCase()} has had any load.`]
  const columns = columnsOf(load)
    .map(({ head, cell }) => ({ head, cells: rows.map(cell) }))
    .filter(({ cells }) => cells.some((cell) => cell.trim() !== ''))
  const widths = columns.map(({ head, cells }) => widthOf([head, ...cells]))
  const names = rows.map(({ name }) => name)
  const nameWidth = widthOf([title, ...names.filter(({ length }) => length <= NAME_WIDTH_MAX)])
  const linesOf = (share: string, name: string, cells: readonly string[]): string[] => {
    const start = `${share.padStart(SHARE_WIDTH)} ${name.padEnd(nameWidth)}`
    const figures = cells.map((cell, at) => `  ${cell.padStart(widths[at] ?? 0)}`).join('')
    if (name.length <= nameWidth) return [`${start}${figures}`]
    return [start, `${' '.repeat(SHARE_WIDTH + 1 + nameWidth)}${figures}`]
  }
  const heads = columns.map(({ head }) => head)
  return [
    ...linesOf('SHARE', title, heads).map((line) => paint(colors, 'bold', line)),
    ...rows.flatMap(({ name, counts, details = [] }, at) => {
      const cells = columns.map((column) => column.cells[at] || '-')
      return [...linesOf(shareText(counts, load), name, cells), ...details]
    }),
  ]
}

function widthOf(cells: readonly string[]): number {
  return Math.max(...cells.map(({ length }) => length))
}

/** Leaves out the step under way, which would always look like a drop. */
function trend(costs: readonly number[]): string {
  const finished = costs.slice(0, -1)
  const width = Math.min(finished.length, TREND_WIDTH)
  const edge = (bar: number): number => Math.floor((bar * finished.length) / width)
  const bars = Array.from({ length: width }, (_, bar) => {
    const steps = finished.slice(edge(bar), edge(bar + 1))
    return steps.reduce((sum, cost) => sum + cost, 0) / steps.length
  })
  return chart(bars)
}

function nameText(name: string): string {
  return keyText(textToBytes(name))
}

function perSecond(count: number, { coveredMs }: LoadResponse): number {
  return (count * 1000) / Math.max(coveredMs, 1)
}

function byteRate(bytes: number, load: LoadResponse): string {
  return bytesText(Math.ceil(perSecond(bytes, load)))
}

/** The counts of prefixes are estimates, which can exceed the total. */
function shareOf(counts: LoadCounts | undefined, { total }: LoadResponse): number {
  return Math.min((counts?.cost ?? 0) / (total?.cost || 1), 1)
}

function shareText(counts: LoadCounts | undefined, load: LoadResponse): string {
  return `${Math.round(shareOf(counts, load) * 100)}%`
}

/** A prefix as text for readers, and as its exact bytes. */
export function prefixJson(prefix: Uint8Array): GoJsonObject {
  return { prefix: bytesToText(prefix), prefixBase64: prefix }
}

/** The report with the chosen tables. Counts of zero are written too. */
export function loadJson(load: LoadResponse, tables: LoadTables): GoJsonObject {
  const countsJson = (counts: LoadCounts | undefined): GoJsonObject => ({
    share: Number(shareOf(counts, load).toFixed(4)),
    ...counts,
  })
  const clients = load.clients.map(({ user, address, counts, series, connections }) => ({
    user,
    address,
    ...countsJson(counts),
    series: { ...series },
    connections: connections.map(({ prefix, counts, ...names }) => ({
      ...names,
      ...prefixJson(prefix),
      ...countsJson(counts),
    })),
  }))
  const prefixes = load.prefixes.map(({ prefix, counts, series, ...keyCounts }) => ({
    ...prefixJson(prefix),
    ...countsJson(counts),
    ...keyCounts,
    series: { ...series },
  }))
  return {
    coveredMs: load.coveredMs,
    stepMs: load.stepMs,
    total: { ...load.total },
    ...(tables.clients && { clients, otherClients: countsJson(load.otherClients) }),
    ...(tables.prefixes && { prefixes, hiddenPrefixes: countsJson(load.hiddenPrefixes) }),
    members: load.members.map(({ id, name, error, counts }) => ({
      id: showId(id),
      name,
      ...(error === '' ? countsJson(counts) : { error }),
    })),
  }
}
