import { Worker } from 'node:worker_threads'
import type { Known } from './put-load.ts'

const PROGRAM = new URL('./put-thread.js', import.meta.url)

/** What the thread is told: so many puts a second of values of that length, for so long. */
export interface PutTask {
  readonly urls: readonly string[]
  readonly keys: readonly string[]
  readonly valueBytes: number
  readonly rate: number
  readonly ms: number
}

/** What it tells: how the puts ended, and what must be there of them. */
export interface PutReport {
  readonly answered: number
  readonly medianMs: number
  readonly p99Ms: number
  readonly longestMs: number
  readonly errors: ReadonlyMap<string, number>
  readonly known: readonly Known[]
}

/**
 * Puts in a thread that has little else to do. Beside a load that keeps its own clients busy, the
 * time that these take is the members' alone.
 */
export function putBeside(task: PutTask): Promise<PutReport> {
  return new Promise((resolve, reject) => {
    new Worker(PROGRAM, { workerData: task }).once('message', resolve).once('error', reject)
  })
}
