import type { Contender } from '../../harness/store/contender.ts'
import { METRICS } from '../figures.ts'
import { heading, machine, show } from '../report.ts'
import { isPeer, labelOf, type Paired, type PairedResult } from './rounds.ts'
import { tableLines } from '../../../src/base/terminal/table.ts'

const METHOD =
  "A ratio is this checkout's figure divided by the other side's: the rounds' geometric mean."

/** Formats the result as one table. */
export function showPaired(sides: readonly Contender[], result: PairedResult): string {
  const head = ['case', 'figure', 'against', 'ours', 'theirs', 'rounds', 'ratio', '95 % interval']
  const table: string[][] = [[...head, 'ours is', 'target']]
  for (const [at, pair] of result.pairs.entries()) {
    table.push([
      pair.case === result.pairs[at - 1]?.case ? '' : pair.case,
      METRICS[pair.metric].title,
      pair.against,
      show(pair.metric, pair.ours),
      show(pair.metric, pair.theirs),
      String(pair.rounds.length),
      pair.ratio.toFixed(2),
      pair.interval?.map((bound) => bound.toFixed(2)).join(' to ') ?? 'needs two rounds',
      verdictOf(pair),
      targetText(pair),
    ])
  }
  return [
    heading(sides),
    ...(result.pairs.length > 0 ? [METHOD, tableLines(table, { rules: 'head' }).join('\n')] : []),
    ...result.skipped.map((text) => `skipped: ${text}`),
    ...result.failed.map((text) => `FAILED: ${text}`),
  ].join('\n')
}

/** Formats the result as JSON. `judged` has the pairs against the peer, which `--draw` shows. */
export function pairedJson(sides: readonly Contender[], result: PairedResult): string {
  const servers = sides.map(({ name, version }) => ({ name, version }))
  const peers = sides.filter(isPeer).map(labelOf)
  const judged = result.pairs.filter(({ against }) => peers.includes(against))
  return JSON.stringify({ servers, machine: machine(), ...result, judged })
}

function targetText({ mark }: Paired): string {
  if (mark === undefined) return ''
  if (mark.must === Infinity) return `aim ${mark.aim}${mark.reached === 'aim' ? '' : ', missed'}`
  return `${mark.must}${mark.reached === 'missed' ? ', missed' : ''}`
}

function verdictOf({ interval }: Paired): string {
  if (interval === undefined) return ''
  const [low, high] = interval
  if (high < 1) return 'lower'
  return low > 1 ? 'higher' : 'not shown to differ'
}
