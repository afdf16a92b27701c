// The texts that the runner prints.
import { basename, dirname } from 'node:path'
import type { Cost, Counts, Result } from './job.ts'
import { latest } from './results.ts'
import type { Scheduled } from './schedule.ts'
import { secondsOf, type Selection } from './select.ts'

const SLOWEST = 10

export function resultLine(result: Result, progress: string): string {
  return `${result.failed === 0 ? 'ok    ' : 'not ok'} ${costText(result)}  ${result.name}  (${progress})`
}

export function selectionText(selection: Selection<Scheduled>): string {
  const { core, slice, sliceNumber, sliceCount, touched, touchedLeftOut, leftOut } = selection
  return [
    ...listing('The core', core),
    ...listing(`Slice ${sliceNumber} of ${sliceCount}`, slice),
    ...listing('Tests of the latest changes, besides those that npm test has', touched),
    ...listing('LEFT OUT for lack of time, although the changes touch them', touchedLeftOut),
    ...listing('LEFT OUT, since other slices have them', leftOut),
    '.ci/run --all runs those too. The longest tests run only in npm run soak.',
  ].join('\n')
}

/** Ends with the line `N passed, N failed`. `source` is what the checkout has now. */
export function summaryText(all: readonly Result[], source: string): string {
  const results = latest(all)
  const total = (key: keyof Counts) => results.reduce((sum, result) => sum + result[key], 0)
  const lines: string[] = []
  if (results.length > SLOWEST) {
    const slowest = results.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST)
    lines.push('', 'The slowest:', ...slowest.map((each) => `${costText(each)}  ${each.name}`))
  }
  for (const [earlier, some] of Map.groupBy(results, (result) => result.source)) {
    if (earlier !== source) lines.push(`${some.length} results are from ${earlier}, not ${source}.`)
  }
  for (const result of results) {
    const isFailureOfSameSource = (other: Result) =>
      other.name === result.name && other.source === result.source && other.failed > 0
    if (result.failed > 0) {
      lines.push(`FAILED: ${result.name}. To repeat it: ${result.repeat}`)
    } else if (all.some(isFailureOfSameSource)) {
      lines.push(`FLAKY: ${result.name} failed, and then passed without a change. Find the cause.`)
    }
  }
  lines.push(`Files and checks: ${results.length}. Skipped tests: ${total('skipped')}.`)
  return [...lines, `${total('passed')} passed, ${total('failed')} failed`].join('\n')
}

function costText({ seconds, cpuSeconds }: Cost): string {
  return `${seconds.toFixed(1).padStart(6)} s ${cpuSeconds.toFixed(1).padStart(6)} s CPU`
}

/** A title, and one line for each folder. */
function listing(title: string, jobs: readonly Scheduled[]): readonly string[] {
  if (jobs.length === 0) return []
  const folders = Map.groupBy(jobs.map(({ name }) => name).toSorted(), dirname)
  const minutes = (secondsOf(jobs) / 60).toFixed(1)
  return [
    `${title} (${jobs.length} in all, about ${minutes} min on two cores):`,
    ...[...folders].map(([dir, names]) => `  ${dir}/: ${names.map((n) => basename(n)).join(' ')}`),
  ]
}
