import { join } from 'node:path'
import { Worker } from 'node:worker_threads'

const PROGRAM = new URL('./sync-loop.js', import.meta.url)

/** What the thread is told. */
export interface SyncTask {
  readonly file: string
  readonly everyMs: number
  /** Shared: one number, in ms. */
  readonly longest: Float64Array
}

/**
 * Has the disk of `folder` write and sync a few bytes again and again. What is answered ends it,
 * and tells how many ms the longest of them took: so long a server there waits, whatever it does.
 */
export function syncBeside(folder: string, everyMs: number): () => Promise<number> {
  const longest = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))
  const workerData: SyncTask = { file: join(folder, 'synced'), everyMs, longest }
  const worker = new Worker(PROGRAM, { workerData })
  return async () => {
    await worker.terminate()
    return longest[0] ?? 0
  }
}
