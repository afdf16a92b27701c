import { Worker } from 'node:worker_threads'
import type { Known } from './put-load.ts'

const PROGRAM = new URL('./put-thread.ts', import.meta.url)

/** The thread's task: `rate` puts a second for `ms` milliseconds. */
export interface PutTask {
  readonly urls: readonly string[]
  readonly keys: readonly string[]
  readonly valueBytes: number
  readonly rate: number
  readonly ms: number
}

/** The thread's result: latencies, errors, and the acknowledged puts. */
export interface PutReport {
  readonly answered: number
  readonly medianMs: number
  readonly p99Ms: number
  readonly longestMs: number
  readonly errors: ReadonlyMap<string, number>
  readonly known: readonly Known[]
}

/**
 * Sends puts from an otherwise idle thread, so that their latency reflects the members and not the
 * busy load generator.
 */
export function runBackgroundPuts(task: PutTask): Promise<PutReport> {
  return new Promise((resolve, reject) => {
    new Worker(PROGRAM, { workerData: task }).once('message', resolve).once('error', reject)
  })
}
