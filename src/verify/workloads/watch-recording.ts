import type {
  HistoryEvent,
  OperationKeySpan,
  WatchDelivery,
  JudgedWatchHistory,
} from '../judge/index.ts'

/** The parameters of a watch. `startRevision` 0 starts at the current revision. */
export interface WatchSpec {
  readonly name: string
  readonly span: OperationKeySpan
  readonly startRevision: number
  readonly previousAsked: boolean
  /** Events to leave out. */
  readonly without?: HistoryEvent['type']
}

/** The recording of all responses of one watch. */
export class WatchRecording {
  readonly spec: WatchSpec
  /** The first revision that the watch must deliver. 0 until that is known. */
  startRevision: number
  /** The error that ended the watch, if any. */
  error: string | undefined
  /** The compaction revision that cancelled the watch, which is not a violation. */
  compactedAt: number | undefined
  /** The revision up to which the watch has delivered everything. */
  passed = 0
  readonly #deliveries: WatchDelivery[] = []

  readonly #now: (() => number) | undefined

  /** With `now`, each response's arrival time is recorded too. */
  constructor(spec: WatchSpec, now?: () => number) {
    this.spec = spec
    this.startRevision = spec.startRevision
    this.#now = now
  }

  /** The revision at which a new stream resumes, or 0 if the watch never started. */
  get next(): number {
    return this.startRevision === 0 ? 0 : Math.max(this.passed + 1, this.startRevision)
  }

  /** Whether a compaction cancelled the watch. */
  get outrun(): boolean {
    return this.compactedAt !== undefined
  }

  add(delivery: WatchDelivery): void {
    this.#deliveries.push(this.#now === undefined ? delivery : { ...delivery, atMs: this.#now() })
    const last = delivery.type === 'progress' ? delivery.revision : delivery.events.at(-1)?.revision
    this.passed = Math.max(this.passed, last ?? 0)
  }

  /** The record for the judge, which expects every event up to `endRevision`. */
  record(endRevision: number): JudgedWatchHistory {
    const { compactedAt, startRevision } = this
    // A watch that never started owes no events.
    const promised = startRevision === 0 ? 0 : endRevision
    const owed = this.outrun ? Math.min(promised, this.passed) : promised
    const deliveries = this.#deliveries
    return { ...this.spec, startRevision, endRevision: owed, compactedAt, deliveries }
  }
}
