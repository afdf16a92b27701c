import { element, escapeMarkup } from '../../src/base/index.ts'
import type { Contender } from '../harness/store/contender.ts'
import { METRICS } from './figures.ts'
import type { Judged } from './judge.ts'

const LABEL_WIDTH = 470
const PLOT_WIDTH = 420
const VALUE_WIDTH = 70
const WIDTH = LABEL_WIDTH + PLOT_WIDTH + VALUE_WIDTH
const HEAD_HEIGHT = 48
const SECTION_HEAD_HEIGHT = 28
const ROW_HEIGHT = 22
const BAR_HEIGHT = 12
const SECTION_GAP = 14

/** The chart paints its own background, so that it is readable on any page. */
const STYLE = `
  .page { fill: #ffffff }
  text { font: 12px system-ui, sans-serif; fill: #24292f }
  .title { font-weight: 600; font-size: 14px }
  .heading { font-weight: 600 }
  .faint { fill: #6e7781 }
  .grid { stroke: #8c959f; stroke-opacity: .35 }
  .one { stroke: #24292f; stroke-width: 1.5 }
  .better { fill: #2da44e }
  .worse { fill: #d4742c }
  .must { stroke: #24292f; stroke-width: 2.5 }
  .aim { stroke: #24292f; stroke-width: 2.5; stroke-dasharray: 3 2 }
  @media (prefers-color-scheme: dark) {
    .page { fill: #0d1117 }
    text { fill: #e6edf3 }
    .faint { fill: #9198a1 }
    .one, .must, .aim { stroke: #e6edf3 }
  }`

/** The results of one run, as `--json` writes them. */
export interface Charted {
  readonly servers: readonly Pick<Contender, 'name' | 'version'>[]
  readonly judged: readonly Judged[]
}

/** One bar: Keelson's cost as a multiple of the peer's, and the targets for that. */
interface Bar {
  readonly label: string
  readonly cost: number
  readonly must: number | undefined
  readonly aim: number | undefined
}

/** Maps a ratio to its place on the logarithmic axis. */
type Scale = (cost: number) => number

/**
 * Draws an SVG bar chart of the metrics that have a target, and of the CPU cost of the other loads,
 * with a section for each run. A bar to the left of 1 always means that Keelson is better.
 */
export function chart(runs: readonly Charted[]): string {
  const sections = runs.map(({ servers, judged }) => ({
    // A paired run may have other builds of Keelson between the two sides that are drawn.
    heading: servers
      .filter((_, at) => at === 0 || at === servers.length - 1)
      .map(({ name, version }) => `${name} ${version}`)
      .join(' beside '),
    bars: barsOf(judged),
  }))
  const costs = sections.flatMap(({ bars }) =>
    bars.flatMap(({ aim, cost, must }) => [cost, aim ?? 1, must ?? 1]),
  )
  const low = Math.floor(Math.log2(Math.min(0.5, ...costs)))
  const high = Math.ceil(Math.log2(Math.max(2, ...costs)))
  const x: Scale = (cost) => LABEL_WIDTH + (PLOT_WIDTH * (Math.log2(cost) - low)) / (high - low)
  const drawn: string[] = []
  let height = HEAD_HEIGHT
  for (const { heading, bars } of sections) {
    const top = height + SECTION_HEAD_HEIGHT
    const bottom = top + bars.length * ROW_HEIGHT
    drawn.push(
      text(12, top - 8, heading, 'heading'),
      ...powers(low, high).flatMap((cost) => gridLine(x(cost), cost, top, bottom)),
      ...bars.flatMap((one, at) => drawBar(one, top + at * ROW_HEIGHT, x)),
    )
    height = bottom + SECTION_GAP
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}">`,
    `<style>${STYLE}\n</style>`,
    `<rect class="page" width="${WIDTH}" height="${height}" rx="8"/>`,
    text(12, 22, "Keelson's cost divided by the peer's: less is better", 'title'),
    text(12, 40, 'Log scale. Orange: Keelson loses. Solid tick: must. Dashed tick: aim.', 'faint'),
    ...drawn,
    '</svg>\n',
  ].join('\n')
}

function barsOf(judged: readonly Judged[]): readonly Bar[] {
  const marked = new Set(judged.flatMap((each) => (each.mark === undefined ? [] : each.case)))
  return judged
    .filter((each) => each.mark !== undefined || (each.metric === 'cpu' && !marked.has(each.case)))
    .flatMap(bar)
}

function bar({ case: name, mark, metric, ratio, theirs }: Judged): readonly Bar[] {
  if (ratio === undefined || theirs === undefined || !(ratio > 0 && ratio < Infinity)) return []
  const { moreIsBetter, title } = METRICS[metric]
  const asCost = (part: number): number => (moreIsBetter ? 1 / part : part)
  const tick = (value: number | undefined): number | undefined =>
    value === undefined ? undefined : asCost(mark?.on === 'figure' ? value / theirs : value)
  const label = `${name}: ${title}${moreIsBetter ? ', inverted' : ''}`
  return [{ label, cost: asCost(ratio), must: tick(mark?.must), aim: tick(mark?.aim) }]
}

function powers(low: number, high: number): readonly number[] {
  return Array.from({ length: high - low + 1 }, (_, at) => 2 ** (low + at))
}

function gridLine(x: number, cost: number, top: number, bottom: number): readonly string[] {
  const name = cost < 1 ? `1/${1 / cost}` : String(cost)
  return [
    line(x, top - 4, bottom, cost === 1 ? 'one' : 'grid'),
    text(x, top - 8, name, cost === 1 ? 'heading' : 'faint', 'middle'),
  ]
}

function drawBar({ aim, cost, label, must }: Bar, top: number, x: Scale): readonly string[] {
  const from = Math.min(x(1), x(cost))
  const to = Math.max(x(1), x(cost))
  const y = top + (ROW_HEIGHT - BAR_HEIGHT) / 2
  const kind = cost > 1 ? 'worse' : 'better'
  const rect = { class: kind, x: from, y, width: to - from, height: BAR_HEIGHT }
  const tick = (at: number | undefined, name: string): readonly string[] =>
    at === undefined ? [] : [line(x(at), y - 3, y + BAR_HEIGHT + 3, name)]
  const baseline = y + BAR_HEIGHT - 2
  return [
    text(LABEL_WIDTH - 10, baseline, label, '', 'end'),
    element('rect', rect),
    ...tick(must, 'must'),
    ...tick(aim, 'aim'),
    text(LABEL_WIDTH + PLOT_WIDTH + 10, baseline, cost.toPrecision(cost < 10 ? 2 : 3)),
  ]
}

function line(x: number, from: number, to: number, name: string): string {
  return element('line', { class: name, x1: x, x2: x, y1: from, y2: to })
}

function text(x: number, y: number, content: string, name = '', anchor = 'start'): string {
  const attributes = { class: name, x, y, 'text-anchor': anchor }
  return element('text', attributes, escapeMarkup(content))
}
