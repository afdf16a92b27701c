import { bytesText, metricBuckets, metricValue, printable, quantile } from '../../../base/index.ts'
import type { MemberStatus } from '../../../client/index.ts'
import { roleText } from '../commands/status.ts'
import { paint } from '../../../base/terminal/paint.ts'
import { padded } from '../../../base/terminal/table.ts'

/** One member's status and metrics at one moment. */
export interface CtlTopMemberSample {
  readonly name: string
  /** Undefined if the member did not respond. */
  readonly status: MemberStatus | undefined
  /** The latency of the Status call. */
  readonly answerMs: number
  /** Empty if the metrics could not be fetched. */
  readonly metrics: string
}

/** A sample of all members. `atMs` is monotonic time. */
export interface CtlTopClusterSample {
  readonly atMs: number
  readonly members: readonly CtlTopMemberSample[]
}

const WIDTH = 80
const HEAD = ['member', 'role', 'latency', 'reads/s', 'writes/s', 'fsync p99', 'behind', 'db size']
const WIDTHS = [14, 9, 9, 9, 9, 10, 8, 8]
const STEPS = ' ▁▂▃▄▅▆▇█'

/** The screen for the interval between two samples: summary, write chart and a row per member. */
export function topScreen(
  before: CtlTopClusterSample,
  now: CtlTopClusterSample,
  writes: readonly number[],
  colors: boolean,
): string[] {
  const newest = now.members.reduce<MemberStatus | undefined>((best, { status }) => {
    return status === undefined || (best?.revision ?? -1) >= status.revision ? best : status
  }, undefined)
  const leader = now.members.find(({ status }) => status?.isLeader === true)
  const seconds = (now.atMs - before.atMs) / 1000
  const lines = now.members.map((member) => {
    const last = before.members.find(({ name }) => name === member.name)
    return row(memberCells(last, member, seconds, newest?.revision ?? 0, colors))
  })
  const errors = new Set(now.members.flatMap(({ status }) => status?.errors ?? []))
  return [
    fit(
      `leader ${printable(leader?.name ?? 'none')}  term ${newest?.raftTerm ?? '-'}  ` +
        `revision ${newest?.revision ?? '-'}  keys ${keysOf(now)}`,
    ),
    fit(`writes ${chart(writes)} ${rate(writes.at(-1))}/s`),
    fit(errors.size === 0 ? '' : `alarms: ${printable([...errors].join(', '))}`),
    paint(colors, 'bold', row(HEAD.map((name) => name.toUpperCase()))),
    ...lines,
  ]
}

/**
 * The escape sequence that replaces the screen with `lines`. Rows are addressed by number, because
 * a newline at the bottom of a small terminal would scroll the header away.
 */
export function repaint(lines: readonly string[]): string {
  return `\u001b[H\u001b[J${lines.map((line, at) => `\u001b[${at + 1}H\u001b[K${line}`).join('')}`
}

/** Writes per second between two samples, measured as the growth of the revision. */
export function writeRate(before: CtlTopClusterSample, now: CtlTopClusterSample): number {
  const revisionOf = ({ members }: CtlTopClusterSample): number =>
    Math.max(0, ...members.map(({ status }) => status?.revision ?? 0))
  const from = revisionOf(before)
  const to = revisionOf(now)
  return from === 0 ? 0 : Math.max(to - from, 0) / ((now.atMs - before.atMs) / 1000)
}

function memberCells(
  before: CtlTopMemberSample | undefined,
  { name, status, answerMs, metrics }: CtlTopMemberSample,
  seconds: number,
  revision: number,
  colors: boolean,
): string[] {
  if (status === undefined) return [printable(name), paint(colors, 'red', 'no reply')]
  const rateOf = (metric: string): string => {
    const [from, to] = [before?.metrics ?? '', metrics].map((text) => metricValue(text, metric))
    return from === undefined || to === undefined ? '-' : rate(Math.max(to - from, 0) / seconds)
  }
  const [old, fresh] = [before?.metrics ?? '', metrics].map((text) =>
    metricBuckets(text, 'etcd_disk_wal_fsync_duration_seconds'),
  )
  const fsync = quantile(old ?? [], fresh ?? [], 0.99)
  return [
    printable(name),
    roleText(status, colors),
    `${answerMs.toFixed(1)} ms`,
    rateOf('etcd_mvcc_range_total'),
    rateOf('etcd_mvcc_put_total'),
    fsync === undefined ? '-' : `≤${Number((fsync * 1000).toFixed(1))} ms`,
    String(Math.max(revision - status.revision, 0)),
    bytesText(status.dbBytes),
  ]
}

function keysOf({ members }: CtlTopClusterSample): string {
  const counts = members.map(({ metrics }) =>
    metricValue(metrics, 'etcd_debugging_mvcc_keys_total'),
  )
  const known = counts.filter((count) => count !== undefined)
  return known.length === 0 ? '-' : String(Math.max(...known))
}

/** A rate, with a decimal only if it is small. */
export function rate(value: number = 0): string {
  return value >= 10 || value === 0 ? value.toFixed(0) : value.toFixed(1)
}

/** A bar chart, scaled to the highest value. */
export function chart(values: readonly number[]): string {
  const most = Math.max(...values, 1)
  const steps = STEPS.length - 1
  return values.map((value) => STEPS[Math.ceil((value / most) * steps)] ?? ' ').join('')
}

/** Aligns the first two columns left and the numbers right. */
function row(cells: readonly string[]): string {
  return cells.map((cell, at) => padded(cell, WIDTHS[at] ?? 0, at < 2 ? 'left' : 'right')).join('')
}

function fit(line: string): string {
  return line.slice(0, WIDTH)
}
