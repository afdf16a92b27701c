import type { ApplyReply } from '../../state/apply/index.ts'
import { errorText, type Clock, type Log, type Timer } from '../../base/index.ts'
import { MvccError } from '../../state/mvcc/index.ts'
import type { ProposedRequest } from '../api.ts'
import type { AutoCompaction } from '../options.ts'

const HOUR_MS = 3_600_000
/** Revisions are noted so many times in a period, or in an hour of a longer one (etcd). */
const NOTES = 10
/** Between two compactions that keep a number of revisions (etcd). */
const REVISION_MODE_MS = 300_000

/** When history is compacted, and to which revision; times are of one monotonic clock. */
export interface CompactionPlan {
  /** How often `next` is to be asked, from the start on. */
  readonly everyMs: number
  /** The revision to compact at now, if any, on a store that stands at `revision`. */
  next(nowMs: number, revision: number): number | undefined
  /** That was done, or had been done already. */
  done(nowMs: number, compacted: number): void
}

/** etcd's plan for a mode and a retention. */
export function compactionPlan({ mode, retention }: AutoCompaction, nowMs: number): CompactionPlan {
  return mode === 'revision' ? new KeptRevisions(retention) : new KeptPeriod(retention, nowMs)
}

class KeptRevisions implements CompactionPlan {
  readonly everyMs = REVISION_MODE_MS
  readonly #kept: number
  #last = 0

  constructor(kept: number) {
    this.#kept = kept
  }

  next(_: number, revision: number): number | undefined {
    const wanted = revision - this.#kept
    return wanted > 0 && wanted !== this.#last ? wanted : undefined
  }

  done(_: number, compacted: number): void {
    this.#last = compacted
  }
}

/**
 * Keeps what was written within the period. It compacts once a period, or once an hour where that
 * is shorter, and for the first time when one whole period is over.
 */
class KeptPeriod implements CompactionPlan {
  readonly everyMs: number
  readonly #periodMs: number
  /** The store's revisions, the first one as it was a period ago. */
  readonly #noted: number[] = []
  #waitMs: number
  #doneMs: number
  #last = 0

  constructor(periodMs: number, nowMs: number) {
    this.#periodMs = periodMs
    this.#waitMs = periodMs
    this.#doneMs = nowMs
    this.everyMs = Math.min(periodMs, HOUR_MS) / NOTES
  }

  next(nowMs: number, revision: number): number | undefined {
    const [wanted = 0] = this.#noted
    this.#noted.push(revision)
    if (this.#noted.length > Math.round(this.#periodMs / this.everyMs) + 1) this.#noted.shift()
    if (nowMs - this.#doneMs < this.#waitMs || wanted === this.#last) return undefined
    this.#waitMs = Math.min(this.#periodMs, HOUR_MS)
    return wanted
  }

  done(nowMs: number, compacted: number): void {
    this.#doneMs = nowMs
    this.#last = compacted
  }
}

export interface AutoCompactorHost {
  revision(): number
  /** Whether this member leads: the others only keep notes. */
  leading(): boolean
  propose(request: ProposedRequest): PromiseLike<ApplyReply>
}

/** Compacts history as it is told to, while this member leads. */
export class AutoCompactor {
  readonly #clock: Clock
  readonly #log: Log
  readonly #host: AutoCompactorHost
  readonly #mode: AutoCompaction['mode']
  readonly #plan: CompactionPlan
  #timer: Timer | undefined

  constructor(clock: Clock, log: Log, options: AutoCompaction, host: AutoCompactorHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
    this.#mode = options.mode
    this.#plan = compactionPlan(options, clock.now())
  }

  start(): void {
    this.#timer = this.#clock.after(this.#plan.everyMs, () => this.start())
    const revision = this.#plan.next(this.#clock.now(), this.#host.revision())
    if (revision !== undefined && this.#host.leading()) void this.#compact(revision)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** A failure is tried again with the next look. */
  async #compact(revision: number): Promise<void> {
    const what = `auto ${this.#mode} compaction`
    const started = this.#clock.now()
    this.#log.info(`starting ${what}`, { revision })
    try {
      await this.#host.propose({ compaction: { revision, physical: false } })
    } catch (error) {
      const compacted = error instanceof MvccError && error.code === 'compacted'
      if (!compacted) {
        this.#log.warn(`failed ${what}`, { revision, error: errorText(error) })
        return
      }
    }
    const tookMs = Math.round(this.#clock.now() - started)
    this.#plan.done(this.#clock.now(), revision)
    this.#log.info(`completed ${what}`, { revision, 'took-ms': tookMs })
  }
}
