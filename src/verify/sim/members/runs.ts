import { once } from 'node:events'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { errorText } from '../../../base/index.ts'
import { drawMemberRun } from './profile.ts'
import { runMemberSeed, type MemberRunOptions } from './run.ts'

/** A seed's result, small enough to send between threads. */
export interface SeedReport {
  readonly seed: number
  /** The violations or the error. Undefined if the seed passed. */
  readonly problem: string | undefined
  readonly operations: number
  readonly livedMs: number
  readonly recoveryMs: number
  readonly faults: ReadonlyMap<string, number>
  /** The trace's digest. Empty if the run ended with an error. */
  readonly digest: string
}

/** The totals of many runs. `recoveryMs` is the maximum. */
export interface MemberRunsSummary {
  readonly seeds: number
  readonly failures: readonly SeedReport[]
  readonly operations: number
  readonly livedMs: number
  readonly recoveryMs: number
  readonly faults: ReadonlyMap<string, number>
}

/** A batch stops after this many failed seeds. */
const FAILURES_MAX = 5

/** Runs one seed, by default with the options that it draws. */
export async function reportSeed(
  seed: number,
  options: MemberRunOptions = drawMemberRun(seed),
): Promise<SeedReport> {
  try {
    const result = await runMemberSeed(seed, options)
    const { digest, faults, livedMs, records, recoveryMs, violations } = result
    const problem = violations.length === 0 ? undefined : violations.join('\n')
    return { seed, problem, operations: records.length, livedMs, recoveryMs, faults, digest }
  } catch (error) {
    const nothing = { operations: 0, livedMs: 0, recoveryMs: 0, digest: '' }
    return { seed, problem: errorText(error), ...nothing, faults: new Map() }
  }
}

/**
 * Runs `count` seeds from `from` (modulo 2^32) in `threads` threads, stopping after a few failures.
 * `reported` is called for each seed. `options` replaces the options that the seeds draw.
 */
export async function runMemberSeeds(
  from: number,
  count: number,
  threads: number,
  reported: (report: SeedReport) => void,
  options?: MemberRunOptions,
): Promise<MemberRunsSummary> {
  const failures: SeedReport[] = []
  const faults = new Map<string, number>()
  const total = { seeds: 0, operations: 0, livedMs: 0, recoveryMs: 0 }
  let next = 0
  const take = (report: SeedReport): void => {
    total.seeds += 1
    total.operations += report.operations
    total.livedMs += report.livedMs
    total.recoveryMs = Math.max(total.recoveryMs, report.recoveryMs)
    for (const [kind, times] of report.faults) faults.set(kind, (faults.get(kind) ?? 0) + times)
    if (report.problem !== undefined) failures.push(report)
    reported(report)
  }
  await Promise.all(
    Array.from({ length: Math.min(threads, count) }, async () => {
      const thread = new SeedThread()
      while (next < count && failures.length < FAILURES_MAX) {
        const seed = (from + next) % 2 ** 32
        next += 1
        take(await thread.run({ seed, options }))
      }
      await thread.end()
    }),
  )
  return { ...total, failures, faults }
}

const SERVES_SEEDS = 'seeds of whole members'

interface SeedTask {
  readonly seed: number
  readonly options: MemberRunOptions | undefined
}

/** A worker thread that runs this module. */
class SeedThread {
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: SERVES_SEEDS })

  async run(task: SeedTask): Promise<SeedReport> {
    const answered = once(this.#worker, 'message') as Promise<[SeedReport]>
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- of a thread
    this.#worker.postMessage(task)
    const [report] = await answered
    return report
  }

  async end(): Promise<void> {
    await this.#worker.terminate()
  }
}

if (!isMainThread && workerData === SERVES_SEEDS) {
  parentPort?.on('message', ({ options, seed }: SeedTask) => {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- of a thread
    void reportSeed(seed, options).then((report) => parentPort?.postMessage(report))
  })
}
