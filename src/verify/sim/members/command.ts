import { drawMemberRun } from './profile.ts'
import { reportSeed, runMemberSeeds, type MemberRunsSummary, type SeedReport } from './runs.ts'
import { runMemberSeed, type MemberRunOptions } from './run.ts'
import { print, printJson, showCounts, showProgress } from '../show-run.ts'
import { SimFailure } from '../sim-failure.ts'

const HOUR_MS = 3_600_000
const YEAR_MS = 365.25 * 24 * HOUR_MS

/** Replays one seed of whole members. Returns whether it passed. */
export async function replayMembers(
  seed: number,
  traced: boolean,
  json: boolean,
): Promise<boolean> {
  const drawn = drawMemberRun(seed)
  if (traced) for (const line of await traceOf(seed, drawn)) print(line)
  const report = await reportSeed(seed)
  if (json) printJson({ ...report, drawn })
  else {
    const { load, members, readMode } = drawn
    const also = load.workloads.length === 0 ? 'no other workloads' : load.workloads.join(', ')
    print(`${members} members, reads ${readMode}, ${load.clients} clients, ${also}`)
    printSeed(report)
  }
  return report.problem === undefined
}

/** The full trace of a seed, passed or failed. */
async function traceOf(seed: number, drawn: MemberRunOptions): Promise<readonly string[]> {
  try {
    return (await runMemberSeed(seed, { ...drawn, traceTraffic: true })).trace
  } catch (error) {
    if (error instanceof SimFailure) return error.trace
    throw error
  }
}

/** Runs many seeds in `threads` threads. Returns whether all passed. */
export async function runMembers(
  from: number,
  seeds: number,
  threads: number,
  json: boolean,
): Promise<boolean> {
  const began = performance.now()
  let done = 0
  const summary = await runMemberSeeds(from, seeds, threads, (report) => {
    done += 1
    showProgress(`${done} of ${seeds} seeds`)
    if (report.problem !== undefined && !json) printSeed(report)
  })
  showProgress('')
  const tookMs = performance.now() - began
  if (json) printJson({ from, ...summary, seconds: tookMs / 1000 })
  else printSummary(summary, tookMs)
  return summary.failures.length === 0
}

function printSeed({
  digest,
  faults,
  livedMs,
  operations,
  problem,
  recoveryMs,
  seed,
}: SeedReport): void {
  if (problem !== undefined) {
    print(`seed ${seed} failed: ${problem}`)
    return print(`replay: keelson sim --seed ${seed}`)
  }
  print(`seed ${seed} passed: ${operations} operations in ${seconds(livedMs)} of virtual time`)
  print(`digest ${digest}, the same in every run of this seed`)
  print(`recovered ${seconds(recoveryMs)} after the last fault`)
  print(`faults ${showCounts(faults)}`)
}

function printSummary(summary: MemberRunsSummary, tookMs: number): void {
  const { faults, failures, livedMs, operations, recoveryMs, seeds } = summary
  print(`faults ${showCounts(faults)}`)
  print(`${operations} operations, recovered at most ${seconds(recoveryMs)} after the last fault`)
  const years = (livedMs / YEAR_MS).toFixed(6)
  const ratio = (livedMs / tookMs).toFixed(0)
  print(`${years} virtual years, ${ratio} times as fast as real time`)
  const hourly = ((seeds * HOUR_MS) / tookMs).toFixed(0)
  print(`${seeds} seeds, ${failures.length} failed, ${seconds(tookMs)}, ${hourly} seeds an hour`)
}

function seconds(milliseconds: number): string {
  return `${(milliseconds / 1000).toFixed(1)} s`
}
