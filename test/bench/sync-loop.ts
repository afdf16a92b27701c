/** The worker thread of `disk-syncs.ts`. */
import { fdatasyncSync, openSync, writeSync } from 'node:fs'
import { workerData } from 'node:worker_threads'
import type { SyncTask } from './disk-syncs.ts'

/** About the size of a put. */
const BYTES = new Uint8Array(512)

const { everyMs, file, longest } = workerData as SyncTask
const fd = openSync(file, 'w')

function sync(): void {
  writeSync(fd, BYTES, 0, BYTES.length, 0)
  fdatasyncSync(fd)
}

// The first sync also extends the file, so it is not measured.
sync()
setInterval(() => {
  const since = performance.now()
  sync()
  longest[0] = Math.max(longest[0] ?? 0, performance.now() - since)
}, everyMs)
