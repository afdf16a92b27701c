import { backoffMs, errorText, nap, sleep, type Clock, type Log } from '../../../base/index.ts'
import type { VerifiedBackup, BackupLocationScanResult } from '../archive/index.ts'
import type { NamedPosition } from '../changes/index.ts'
import type { BackupSchedule } from './schedule.ts'

const RETRY_FIRST_MS = 1000
const RETRY_MAX_MS = 5 * 60_000
/** Timers stand still while a machine is suspended, so a long wait checks the wall clock. */
const WAIT_MAX_MS = 60_000
/** How long the leader trusts that the newest backup is still in its place. */
const RESURVEY_MS = 5 * 60_000
/** Backups that the changes ask for leave the member alone for this many times their duration. */
const REST_FACTOR = 5
/** The name of a backup has no finer time. */
const REST_MIN_MS = 1000

/** The work at the destination. After its signal aborts, a job cleans up and rejects. */
export interface BackupSchedulerOperations {
  /** Finds the newest good backup. `verified` names one that need not be read again. */
  survey(verified: string | undefined, signal: AbortSignal): Promise<BackupLocationScanResult>
  take(damaged: readonly string[], signal: AbortSignal): Promise<BackupLocationScanResult>
  /** When the keys that are saved with a backup last changed. */
  keysChangedAt?(): number
  /** Whether the saved changes cannot go on without a new backup. Call `wake` when that begins. */
  isNeeded?(): boolean
  /** Keeps the newest good backup for the next start of this member. */
  remember(last: LastBackup): Promise<void>
}

/** When the newest good backup began, and its size. Both are 0 if there is none. */
export interface LastBackup extends Pick<VerifiedBackup, 'time' | 'bytes'> {
  /** How far the changes were saved when the member stopped. */
  readonly saved?: NamedPosition | undefined
}

/** Takes backups by a schedule while its member leads. */
export class BackupScheduler {
  /** The attempts that have failed since this member started. */
  failures = 0
  /** When the last of them failed, in Unix milliseconds. */
  failedAt = 0
  last: LastBackup
  readonly #schedule: BackupSchedule
  readonly #jobs: BackupSchedulerOperations
  readonly #clock: Clock
  readonly #log: Log
  #leading: AbortController | undefined
  #running: Promise<void> = Promise.resolve()
  /** What was logged since the last new backup, so that a lasting fault is logged once. */
  #logged = new Set<string>()
  /** By the monotonic clock. */
  #restsUntil = 0
  #wake: () => void = () => {}

  constructor(
    schedule: BackupSchedule,
    jobs: BackupSchedulerOperations,
    last: LastBackup,
    deps: { readonly clock: Clock; readonly log: Log },
  ) {
    this.#schedule = schedule
    this.#jobs = jobs
    this.last = last
    this.#clock = deps.clock
    this.#log = deps.log
  }

  /** Starts or stops the work. A backup in progress is given up; the next leader takes it. */
  setLeading(isLeading: boolean): void {
    if (isLeading === (this.#leading !== undefined)) return
    this.#leading?.abort()
    this.#leading = isLeading ? new AbortController() : undefined
    const signal = this.#leading?.signal
    if (signal !== undefined) this.#running = this.#running.then(() => this.#lead(signal))
  }

  /** Looks again whether a backup is due. */
  wake(): void {
    this.#wake()
  }

  /** Resolves when no job runs any more. */
  async close(): Promise<void> {
    this.setLeading(false)
    await this.#running
  }

  async #lead(signal: AbortSignal): Promise<void> {
    let known: BackupLocationScanResult | undefined
    // A failure between two backups is over only when a new one has succeeded.
    let isInDoubt = false
    for (let failures = 0; !signal.aborted;) {
      try {
        known = await this.#jobs.survey(known?.newest?.name, signal)
        await this.#note(known)
        for (; ; failures = 0) {
          const isDue: boolean = isInDoubt || (await this.#untilDue(known.newest, signal))
          isInDoubt ||= !isDue
          if (isDue) known = await this.#take(known, signal)
          else await this.#note((known = await this.#jobs.survey(known.newest?.name, signal)))
          isInDoubt = false
        }
      } catch (error) {
        if (signal.aborted) return
        this.failures += 1
        this.failedAt = this.#clock.wallTime()
        const text = errorText(error)
        if (this.#isNews(text)) this.#log.error('the backup failed; retrying', { error: text })
        const maxMs = Math.min(RETRY_MAX_MS, this.#schedule.longestGapMs)
        const pause = backoffMs({ firstMs: RETRY_FIRST_MS, maxMs }, ++failures)
        await sleep(this.#clock, pause, signal).catch(() => undefined)
      }
    }
  }

  async #take(
    { damaged }: BackupLocationScanResult,
    signal: AbortSignal,
  ): Promise<BackupLocationScanResult> {
    const begin = this.#clock.now()
    const taken = await this.#jobs.take(damaged, signal)
    const end = this.#clock.now()
    const took = `${Math.round(end - begin)} ms`
    this.#restsUntil = end + Math.max(REST_FACTOR * (end - begin), REST_MIN_MS)
    await this.#note(taken)
    this.#logged = new Set(taken.warnings.map(causeOf))
    this.#log.info('saved a backup', { file: taken.newest?.name, bytes: taken.newest?.bytes, took })
    return taken
  }

  async #note({ newest, warnings }: BackupLocationScanResult): Promise<void> {
    this.last = { time: newest?.time ?? 0, bytes: newest?.bytes ?? 0 }
    const unsaved = await this.#jobs.remember(this.last).then(() => [], errorText)
    for (const text of warnings.concat(unsaved)) {
      if (this.#isNews(text)) this.#log.warn('a problem with backups', { error: text })
    }
  }

  /**
   * Resolves with false if it is time to look at the place instead. Any number of missed backups
   * makes one due at once. So does a clock that was set back.
   */
  async #untilDue(last: VerifiedBackup | undefined, signal: AbortSignal): Promise<boolean> {
    const due = last === undefined ? 0 : this.#schedule.next(last.time)
    const surveyAt = this.#clock.now() + RESURVEY_MS
    for (;;) {
      signal.throwIfAborted()
      const now = this.#clock.wallTime()
      const changedAt = this.#jobs.keysChangedAt?.() ?? 0
      // A time in the future would make every backup seem outdated.
      if (changedAt > (last?.time ?? 0) && changedAt <= now) return true
      const isNeeded = this.#jobs.isNeeded?.() === true
      const left = Math.min(due - now, isNeeded ? this.#restsUntil - this.#clock.now() : Infinity)
      if (left <= 0 || left > this.#schedule.longestGapMs + WAIT_MAX_MS) return true
      if (this.#clock.now() >= surveyAt) return false
      await nap(this.#clock, Math.min(left, WAIT_MAX_MS), signal, (wake) => (this.#wake = wake))
    }
  }

  #isNews(text: string): boolean {
    const isNews = !this.#logged.has(causeOf(text))
    this.#logged.add(causeOf(text))
    return isNews
  }
}

/** The time and the revision in a file's name differ from attempt to attempt. */
function causeOf(text: string): string {
  return text.replaceAll(/\d{8}T\d{6}Z-r\d+/g, '')
}
