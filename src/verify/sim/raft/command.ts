import { runRaftSeed, type RaftRunResult } from './run.ts'
import { runRaftSeeds, type RaftRunsSummary } from './runs.ts'
import { print, printJson, showCounts, showProgress } from '../show-run.ts'
import { SimRunTrace } from '../sim-run-trace.ts'

/** Lines of a full trace; a run has some tens of thousands. */
const TRACE_LINES = 1_000_000

/** Replays one seed of Raft cores. Returns whether it passed. */
export function replayCores(seed: number, traced: boolean, json: boolean): boolean {
  const trace = traced ? new SimRunTrace(TRACE_LINES) : undefined
  const result = runRaftSeed(seed, { trace })
  if (trace !== undefined && !json) {
    for (const line of trace.recent(TRACE_LINES)) print(line)
  }
  if (json) printJson(result)
  else if (result.type === 'failed') printFailure(result, !traced)
  else {
    const { steps, committed, elections, recoveryTicks } = result
    print(`seed ${seed} passed: ${steps} steps, ${committed} entries committed`)
    print(`elections ${elections}, recovered within ${recoveryTicks} ticks`)
    print(`faults ${showCounts(result.counts)}`)
  }
  return result.type === 'passed'
}

/** Runs many seeds of Raft cores. Returns whether all passed. */
export function runCores(from: number, seeds: number, json: boolean): boolean {
  const began = performance.now()
  const summary = runRaftSeeds(from, seeds, {
    failed: (failure) => !json && printFailure(failure, true),
    progress: (done) => showProgress(`${done} of ${seeds} seeds`),
  })
  showProgress('')
  const seconds = (performance.now() - began) / 1000
  if (json) printJson({ from, ...summary, seconds })
  else printSummary(summary, seconds)
  return summary.failures.length === 0
}

function printFailure(failure: Extract<RaftRunResult, { type: 'failed' }>, recent: boolean): void {
  const { seed, steps, now, what } = failure
  if (recent) for (const line of failure.recent) print(line)
  print(`seed ${seed} failed at step ${steps}, time ${now}: ${what}`)
  print(`replay: keelson sim --cores --seed ${seed}`)
}

function printSummary(summary: RaftRunsSummary, seconds: number): void {
  const { seeds, steps, committed, elections, failures, counts } = summary
  print(`faults ${showCounts(counts)}`)
  print(`steps ${steps}, entries committed ${committed}, terms with a leader ${elections}`)
  print(`${seeds} seeds, ${failures.length} failed, ${seconds.toFixed(1)} s`)
}
