import { setTimeout as wait } from 'node:timers/promises'

/** A start may read files for minutes without a pause, and a disk may hang. */
const WAIT_MS_MAX = 1000

/**
 * Waits, for a limited time, until this thread has no request to the file system under way.
 *
 * When a thread ends, Node closes the files that it has open. But a file that it is just opening or
 * closing, as after a canceled start, would stay open for as long as the program runs.
 */
export async function untilNoFileRequests(): Promise<void> {
  const deadline = performance.now() + WAIT_MS_MAX
  while (hasFileRequests() && performance.now() < deadline) await wait(1)
}

function hasFileRequests(): boolean {
  return process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind))
}
