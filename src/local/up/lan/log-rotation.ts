import { copyFile, stat, truncate } from 'node:fs/promises'
import { sleep } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'

/** The size above which a service's log moves to `NAME.log.1`. */
export const LOG_BYTES_MAX: number = 10 * 2 ** 20

const LOOK_MS = 5000

/** Rotates the logs until the signal aborts. A failure, as on a full disk, is tried again. */
export async function keepRotating(files: readonly string[], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    for (const file of files) await rotate(file).catch(() => undefined)
    await sleep(realClock, LOOK_MS, signal).catch(() => undefined)
  }
}

/**
 * Copies and truncates, because containerd cannot be told to open its log again. Lines that arrive
 * between the two steps are lost.
 */
async function rotate(file: string): Promise<void> {
  if ((await stat(file)).size <= LOG_BYTES_MAX) return
  await copyFile(file, `${file}.1`)
  await truncate(file)
}
