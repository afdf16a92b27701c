import { join } from 'node:path'
import { Worker } from 'node:worker_threads'

const PROGRAM = new URL('./sync-loop.ts', import.meta.url)

/** The worker thread's task. */
export interface SyncTask {
  readonly file: string
  readonly everyMs: number
  /** The longest sync so far in milliseconds, in shared memory. */
  readonly longest: Float64Array
}

/**
 * Repeatedly writes and syncs a few bytes in `folder`. The returned function stops that and returns
 * the longest sync in milliseconds, a stall that no server on that disk could avoid.
 */
export function probeSyncs(folder: string, everyMs: number): () => Promise<number> {
  const longest = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))
  const workerData: SyncTask = { file: join(folder, 'synced'), everyMs, longest }
  const worker = new Worker(PROGRAM, { workerData })
  return async () => {
    await worker.terminate()
    return longest[0] ?? 0
  }
}
