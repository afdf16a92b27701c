import { errorText, sleep, type Clock, type Log } from '../../../base/index.ts'
import type { ScheduledVerifyResult } from './scheduled.ts'
import type { BackupVerificationStatus } from './status.ts'

/** Runs the schedule's rounds beside its backups, one at a time. */
export class BackgroundVerifier {
  /** Undefined until this member has finished a round. */
  last: BackupVerificationStatus | undefined
  /** Whether a round reads the repository now, so that nothing may be deleted from it. */
  isReading = false
  readonly #deps: { readonly clock: Clock; readonly log: Log }
  #running: Promise<void> | undefined
  #lastError: string | undefined

  constructor(deps: { readonly clock: Clock; readonly log: Log }) {
    this.#deps = deps
  }

  /** Runs a round after a delay, and after `ready`. It does nothing while one waits or runs. */
  start(
    { delayMs, ready }: { readonly delayMs: number; readonly ready: () => Promise<void> },
    signal: AbortSignal,
    verify: () => Promise<ScheduledVerifyResult>,
  ): void {
    const run = async (): Promise<void> => {
      await sleep(this.#deps.clock, delayMs, signal)
      await ready()
      this.isReading = true
      this.#note(await verify())
    }
    this.#running ??= run()
      .catch((error: unknown) => (signal.aborted ? undefined : this.#fail(errorText(error))))
      .finally(() => {
        this.isReading = false
        this.#running = undefined
      })
  }

  /** Resolves when no round runs. */
  async ended(): Promise<void> {
    await this.#running
  }

  #note({ proof, proven, problems }: ScheduledVerifyResult): void {
    const { log } = this.#deps
    if (proven.length > 0)
      log.info('verified backups with a trial restore', { of: proven.join(', ') })
    for (const error of problems) log.warn('a backup could not be verified', { error })
    if (proof.damaged > 0 && proof.damaged !== this.last?.damaged) {
      log.error('backups are damaged', { error: proof.examples.join('; '), count: proof.damaged })
    }
    this.last = proof
    this.#lastError = undefined
  }

  #fail(error: string): void {
    if (error !== this.#lastError) this.#deps.log.error('cannot verify the backups', { error })
    this.#lastError = error
  }
}
