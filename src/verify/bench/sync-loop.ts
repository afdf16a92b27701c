/**
 * Writes and syncs the same few bytes again and again, in a thread of its own: see `disk-syncs`.
 */
import { fdatasyncSync, openSync, writeSync } from 'node:fs'
import { workerData } from 'node:worker_threads'
import type { SyncTask } from './disk-syncs.ts'

/** As much as a put brings. */
const BYTES = new Uint8Array(512)

const { everyMs, file, longest } = workerData as SyncTask
const fd = openSync(file, 'w')

function sync(): void {
  writeSync(fd, BYTES, 0, BYTES.length, 0)
  fdatasyncSync(fd)
}

// The first makes the file longer, which is more than those behind it do.
sync()
setInterval(() => {
  const since = performance.now()
  sync()
  longest[0] = Math.max(longest[0] ?? 0, performance.now() - since)
}, everyMs)
