import { backoffMs, errorText, sleep, type BackoffDelays, type Log } from '../../base/index.ts'
import { realClock, realRandom } from '../index.ts'

const RESTART: BackoffDelays = { firstMs: 200, maxMs: 30_000 }
/** A run that lasts this long resets the back-off. */
const STABLE_MS = 60_000

/** Something that is started again whenever it ends. */
export interface RestartableTask {
  /** In log lines, such as `the control plane`. */
  readonly name: string
  /** Runs it once. Resolves with the cause of its end, or with undefined if that is final. */
  readonly run: () => Promise<string | undefined>
  readonly backoff?: BackoffDelays
}

/** Resolves when a run has ended for good, or when the signal has aborted and no run is left. */
export async function keepRunning(
  { name, run, backoff = RESTART }: RestartableTask,
  { log, signal }: { readonly log: Log; readonly signal: AbortSignal },
): Promise<void> {
  const random = realRandom()
  for (let failures = 1; !signal.aborted; failures++) {
    const startedAt = realClock.now()
    const cause = await run().catch(errorText)
    if (cause === undefined || signal.aborted) return
    if (realClock.now() - startedAt >= STABLE_MS) failures = 1
    const waitMs = Math.round(backoffMs(backoff, failures, random))
    log.error(`${name} ended; restarting it`, { cause, 'wait-ms': waitMs })
    await sleep(realClock, waitMs, signal).catch(() => undefined)
  }
}
