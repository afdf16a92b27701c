import { errorText, type Log } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'

/** Saves volumes beside the store's backups, so that a job that hangs does not stop those. */
export class BackgroundVolumeBackups {
  /** The backups that lack volumes, since this member started. */
  failures = 0
  /** When the last of them failed, in Unix milliseconds. */
  failedAt = 0
  readonly #log: Log
  #running: { readonly file: string; readonly ended: Promise<void> } | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Starts the job of the backup `file`, unless one still runs. `save` counts the volumes. */
  start(file: string, signal: AbortSignal, save: () => Promise<number>): void {
    if (this.#running !== undefined) {
      return this.#fail(file, `the volumes of ${this.#running.file} are still being saved`)
    }
    const ended = save()
      .then(
        (volumes) => this.#log.info('saved the local volumes', { file, volumes }),
        (error: unknown) => (signal.aborted ? undefined : this.#fail(file, errorText(error))),
      )
      .finally(() => (this.#running = undefined))
    this.#running = { file, ended }
  }

  /** Resolves when no job runs. */
  async ended(): Promise<void> {
    await this.#running?.ended
  }

  #fail(file: string, error: string): void {
    this.failures += 1
    this.failedAt = realClock.wallTime()
    this.#log.error('the backup lacks local volumes', { file, error })
  }
}
