import { element, escapeMarkup } from '../../../base/index.ts'
import { showJudged } from '../../judge/judged-counts.ts'
import { OPERATION_TIMEOUT_MS } from '../../workloads/index.ts'
import { lengthOf, serviceSlices, type ServiceSlice, type Stretch } from '../service.ts'
import { seconds, timelineOf, type TimelineEvent, type Lane, type Timeline } from './timeline.ts'
import type { TimelineEvidence } from './timeline-evidence.ts'
import { STYLE } from './timeline-style.ts'
import { verdictHeading, verdictTitle } from './verdict.ts'

const SLICES_MAX = 300
const SLICE_MS_MIN = 250
/** The height of a chart in SVG units. Charts are stretched to fit their lane. */
const CHART_HEIGHT = 100
const FASTEST_MS = 0.1

/** The member conditions, in legend order. */
const LOOKS = ['leader', 'follower', 'silent', 'paused', 'down'] as const

/** Renders a run's timeline as a self-contained HTML page. */
export function timelinePage(evidence: TimelineEvidence): string {
  const { result } = evidence
  const timeline = timelineOf(evidence)
  const head = [
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    element('title', {}, `Chaos ${result.seed}: ${verdictTitle(result)}`),
    element('style', {}, STYLE),
  ]
  const body = [
    verdictHeading(result),
    facts(evidence),
    zoom(),
    chart(timeline, evidence),
    legend(),
    problemList(timeline),
    happeningTable(timeline),
  ]
  const page = element(
    'html',
    { lang: 'en' },
    element('head', {}, ...head),
    element('body', {}, body.join('\n')),
  )
  return `<!doctype html>\n${page}\n`
}

function facts({ result }: TimelineEvidence): string {
  const { fail, ok, unknown } = result.operations
  const count = (number: number): string => number.toLocaleString('en')
  const faults = Object.values(result.faults).reduce((sum, each) => sum + each, 0)
  const all = {
    ...(result.inconclusive.length > 0 && {
      'Too little evidence': result.inconclusive.join(', '),
    }),
    Seed: String(result.seed),
    Members: String(result.members),
    'Under load': `${result.seconds} s`,
    Operations: `${count(ok)} answered, ${count(fail)} failed, ${count(unknown)} unknown`,
    Revisions: count(result.revisions),
    'Watched events': count(result.watchedEvents),
    'Also judged': showJudged(result.judged).join(', '),
    Faults: String(faults),
    'Longest time without a write': seconds(result.longestGapMs),
    'Recovered after the last fault':
      result.recoveryMs === undefined ? 'not observed' : `within ${seconds(result.recoveryMs)}`,
    ...(result.keysUndecided.length === 0 ? {} : { Undecided: result.keysUndecided.join(', ') }),
  }
  const pairs = Object.entries(all).map(([name, value]) =>
    element('div', {}, element('dt', {}, name), element('dd', {}, escapeMarkup(value))),
  )
  return element('dl', { class: 'facts' }, ...pairs)
}

function problemList({ happenings }: Timeline): string {
  const items = happenings.flatMap((happening, at) =>
    happening.kind === 'problem'
      ? element(
          'li',
          { id: `e${at}` },
          element('a', { href: `#b${at}` }, `at ${clock(happening.fromMs)}`),
          element('pre', {}, escapeMarkup(happening.text)),
        )
      : [],
  )
  if (items.length === 0) return ''
  return element('h2', {}, 'Problems') + element('ul', { class: 'problems' }, ...items)
}

function zoom(): string {
  const choices = [1, 4, 16].map((times) => {
    const checked = times === 1 ? ' checked' : ''
    return `<label><input type="radio" name="zoom" id="zoom${times}"${checked}> ${times}×</label>`
  })
  return element('fieldset', {}, '<legend>Zoom</legend>', ...choices)
}

function chart(timeline: Timeline, { records }: TimelineEvidence): string {
  const { endMs, happenings, members, watches } = timeline
  const count = Math.max(1, Math.min(SLICES_MAX, Math.floor(endMs / SLICE_MS_MIN)))
  const slices = serviceSlices(records, endMs, count)
  const most = Math.max(1, ...slices.map(({ errors, ok }) => errors + ok))
  const perSecond = Math.round((most * 1000) / (endMs / count))
  const kinds = (kind: TimelineEvent['kind']): string =>
    happenings.map((each, at) => (each.kind === kind ? link(each, at, endMs) : '')).join('')
  const problems = kinds('problem')
  const lanes = [
    lane('', axis(endMs), 'axis'),
    ...(problems === '' ? [] : [lane('Violations', problems)]),
    lane('Process faults', kinds('process')),
    lane('Network faults', kinds('network')),
    lane('Disks, clocks, releases', kinds('machine')),
    ...members.map((member) => lane(member.name, phases(member, endMs) + cuts(member, timeline))),
    lane('No write', kinds('gap')),
    lane(`Operations/s, up to ${perSecond}`, rates(slices, most), 'tall'),
    lane('Latency, median and worst, 0.1 ms to 2.5 s', latencies(slices), 'tall'),
    ...watches.map((watch) => lane(`Watch ${watch.name}`, phases(watch, endMs), 'thin')),
  ]
  const over = happenings
    .filter(({ kind }) => kind === 'gap' || kind === 'note' || kind === 'problem')
    .map((each) => element('div', { class: each.kind, style: place(each, endMs) }))
  const inner = element(
    'div',
    { class: 'lanes' },
    ...lanes,
    element('div', { class: 'over' }, ...over),
  )
  const label = 'Timeline; the table below lists the same events'
  return element(
    'div',
    { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': label },
    inner,
  )
}

function lane(name: string, content: string, look = ''): string {
  return element(
    'div',
    { class: `lane ${look}`.trim() },
    element('div', { class: 'name' }, escapeMarkup(name)),
    element('div', { class: 'track' }, content),
  )
}

function axis(endMs: number): string {
  const steps = [1, 2, 5, 10, 30, 60, 120, 300, 600].map((step) => step * 1000)
  const step = steps.find((each) => endMs / each <= 12) ?? 3_600_000
  // Leave space for the last tick's label.
  const ticks = Array.from({ length: Math.ceil((endMs * 0.95) / step) }, (_, at) => at * step)
  return ticks
    .map((atMs) => element('span', { style: `left:${percent(atMs, endMs)}` }, clock(atMs)))
    .join('')
}

/** A bar that links to its row in the table, which links back. */
function link(happening: TimelineEvent, at: number, endMs: number): string {
  const { kind } = happening
  // Show only the first line. The problem list has the evidence.
  const [text = ''] = happening.text.split('\n')
  const title = `${clock(happening.fromMs)} ${text}, ${seconds(lengthOf(happening))}`
  const attributes = { class: `bar ${kind}`, id: `b${at}`, href: `#e${at}`, title }
  const label = element('span', {}, escapeMarkup(text))
  return element('a', { ...attributes, style: place(happening, endMs) }, label)
}

function phases({ phases: all }: Lane, endMs: number): string {
  const bars = all.map((phase) => {
    const title = `${clock(phase.fromMs)} ${phase.text}, ${seconds(lengthOf(phase))}`
    const label = phase.look === 'follower' ? '' : element('span', {}, escapeMarkup(phase.text))
    const attributes = { class: `bar ${phase.look}`, title, style: place(phase, endMs) }
    return element('div', attributes, label)
  })
  return bars.join('')
}

/** Marks the intervals in which a network fault affected a member. */
function cuts({ name }: Lane, { endMs, happenings }: Timeline): string {
  return happenings
    .filter(({ kind, members }) => kind === 'network' && members.includes(name))
    .map((each) => element('div', { class: 'cut', title: each.text, style: place(each, endMs) }))
    .join('')
}

function rates(slices: readonly ServiceSlice[], most: number): string {
  const height = (count: number): number => (count / most) * CHART_HEIGHT
  const bars = slices.flatMap(({ errors, ok }, x) => [
    element('rect', {
      class: 'rate',
      x,
      y: CHART_HEIGHT - height(ok),
      width: 1,
      height: height(ok),
    }),
    errors === 0
      ? ''
      : element('rect', {
          class: 'errors',
          x,
          width: 1,
          y: CHART_HEIGHT - height(ok + errors),
          height: height(errors),
        }),
  ])
  return drawing(slices.length, bars)
}

/** Draws latencies on a log scale, with gaps where no operation was answered. */
function latencies(slices: readonly ServiceSlice[]): string {
  const scale = Math.log(OPERATION_TIMEOUT_MS / FASTEST_MS)
  const y = (ms: number): number =>
    CHART_HEIGHT * (1 - Math.min(1, Math.max(0, Math.log(ms / FASTEST_MS) / scale)))
  const path = (name: string, pick: (slice: ServiceSlice) => number | undefined): string => {
    const steps = slices.map((slice, x) => {
      const ms = pick(slice)
      if (ms === undefined) return ''
      const before = slices[x - 1]
      const joined = before !== undefined && pick(before) !== undefined
      return `${joined ? 'L' : 'M'}${x} ${y(ms).toFixed(1)}H${x + 1}`
    })
    return element('path', { class: name, d: steps.join('') })
  }
  const lines = [path('worst', ({ worstMs }) => worstMs), path('median', ({ p50Ms }) => p50Ms)]
  const marks = [1, 10, 100, 1000].map((ms) =>
    element('span', { class: 'mark', style: `top:${percent(y(ms), CHART_HEIGHT)}` }, seconds(ms)),
  )
  return marks.join('') + drawing(slices.length, lines)
}

function drawing(width: number, content: readonly string[]): string {
  const viewBox = `0 0 ${width} ${CHART_HEIGHT}`
  const attributes = { viewBox, preserveAspectRatio: 'none', 'aria-hidden': 'true' }
  return element('svg', attributes, ...content)
}

function legend(): string {
  const item = (look: string, text: string): string =>
    element('span', {}, element('i', { class: look }), text)
  return element(
    'div',
    { class: 'key' },
    ...LOOKS.map((look) =>
      item(look, look === 'silent' ? 'silent: running, but not responding' : look),
    ),
    item('cut', 'affected by a network fault'),
    item('gap', 'no write'),
    item('late', 'a watch is late'),
    element('span', {}, 'mute: its outgoing traffic is dropped'),
    element('span', {}, 'deafen: its incoming traffic is dropped'),
    element('span', {}, 'firewall: only connections that it opens work'),
  )
}

function happeningTable({ happenings }: Timeline): string {
  const rows = happenings.flatMap((each, at) => {
    if (each.kind === 'problem') return []
    const { fromMs, kind, text } = each
    const lasted = lengthOf(each) === 0 ? '' : seconds(lengthOf(each))
    const isBar = kind !== 'note' && kind !== 'leader'
    const time = isBar ? element('a', { href: `#b${at}` }, clock(fromMs)) : clock(fromMs)
    const what = element('i', { class: kind }) + escapeMarkup(text)
    const cells = [time, lasted, what].map((cell) => element('td', {}, cell))
    return element('tr', { id: `e${at}` }, ...cells)
  })
  const head = ['Time', 'Duration', 'Event'].map((name) => element('th', { scope: 'col' }, name))
  const title = element('h2', {}, 'Events')
  return title + element('table', {}, element('tr', {}, ...head), ...rows)
}

/** Formats history time as minutes and seconds. */
function clock(ms: number): string {
  const minutes = Math.floor(ms / 60_000)
  const rest = ((ms % 60_000) / 1000).toFixed(1).padStart(4, '0')
  return `${minutes}:${rest}`
}

function place(stretch: Stretch, endMs: number): string {
  return `left:${percent(stretch.fromMs, endMs)};width:${percent(lengthOf(stretch), endMs)}`
}

function percent(part: number, whole: number): string {
  return `${((part / whole) * 100).toFixed(3)}%`
}
