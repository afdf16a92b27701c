// Runs jobs side by side, each exactly once, and prints each result at once.
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { CostedJob } from './costs.ts'
import type { Job, Result } from './job.ts'
import { judge, type Judgement } from './judge.ts'
import { runGroup, type Exit } from './process-group.ts'
import { resultLine } from './report.ts'
import { nextJob, type Capacity } from './schedule.ts'

export interface RunOptions extends Capacity {
  readonly outputDir: string
  readonly refusesSkips: boolean
  /** A job that runs for longer is ended. tap's own limit cannot end a blocked process. */
  readonly hangMs: number
  readonly source: string
  /** Ends the running jobs, which then have no result, and starts no others. */
  readonly signal: AbortSignal
  readonly print: (text: string) => void
  readonly onResult: (result: Result) => void
}

export async function runJobs(jobs: readonly CostedJob[], options: RunOptions): Promise<void> {
  const { outputDir, source, signal, print } = options
  const waiting = new Set(jobs)
  const running = new Map<CostedJob, Promise<void>>()
  const run = async (job: CostedJob): Promise<void> => {
    const { name, repeat } = job
    const { seconds, cpuSeconds, passed, failed, skipped, details } = await runJob(job, options)
    running.delete(job)
    if (signal.aborted) return
    const result = { name, repeat, source, seconds, cpuSeconds, passed, failed, skipped }
    options.onResult(result)
    print(resultLine(result, `${jobs.length - waiting.size - running.size}/${jobs.length}`))
    for (const line of details) print(line)
    if (failed > 0) print(`Its output is in ${outputDir}/${name}.*. To repeat it:\n  ${repeat}`)
  }
  while (running.size > 0 || (waiting.size > 0 && !signal.aborted)) {
    const job = signal.aborted ? undefined : nextJob([...waiting], [...running.keys()], options)
    if (job === undefined) {
      await Promise.race(running.values())
    } else {
      waiting.delete(job)
      running.set(job, run(job))
    }
  }
}

async function runJob(job: Job, options: RunOptions): Promise<Exit & Judgement> {
  const path = join(options.outputDir, job.name)
  const files = { stdout: `${path}.${job.printsTap ? 'tap' : 'stdout'}`, stderr: `${path}.stderr` }
  mkdirSync(dirname(path), { recursive: true })
  // A background job may get no core for as long as the others run.
  const hangMs = options.hangMs * (job.sharing === 'background' ? 3 : 1)
  const hang = AbortSignal.timeout(hangMs)
  const exit = await runGroup(job, files, AbortSignal.any([options.signal, hang]))
  const output = {
    ending: hang.aborted ? `a signal, since it still ran after ${hangMs / 1000} s` : exit.ending,
    stdout: readFileSync(files.stdout, 'utf8'),
    stderr: readFileSync(files.stderr, 'utf8'),
  }
  return { ...exit, ...judge(job, output, options.refusesSkips) }
}
