import type { ApplyReply } from '../../state/apply/index.ts'
import { errorText, type Clock, type Log, type Timer } from '../../../base/index.ts'
import {
  CLOCK_TOLERANCE_MS,
  MvccError,
  revisionAt,
  type StampedHistory,
} from '../../state/mvcc/index.ts'
import type { ProposedRequest } from '../api.ts'
import type { AutoCompaction } from '../options.ts'

const HOUR_MS = 3_600_000
/** A periodic compaction is considered this many times per interval (etcd). */
const LOOKS_PER_INTERVAL = 10
/** The interval between compactions in revision mode, as in etcd. */
const REVISION_MODE_MS = 300_000

/** How often a member considers a compaction, and the least time between two. As in etcd. */
export function compactionTimes({ mode, retention }: AutoCompaction): {
  readonly lookMs: number
  readonly intervalMs: number
} {
  if (mode === 'revision') return { lookMs: REVISION_MODE_MS, intervalMs: 0 }
  const intervalMs = Math.min(retention, HOUR_MS)
  return { lookMs: intervalMs / LOOKS_PER_INTERVAL, intervalMs }
}

/**
 * The revision to compact at, if older history than the retention is left. A period goes by the
 * stored times of the revisions, so neither a restart nor a change of leader begins it anew.
 */
export function expiredRevision(
  { mode, retention }: AutoCompaction,
  history: StampedHistory,
  time: number,
): number | undefined {
  const revision =
    mode === 'revision'
      ? history.revision - retention
      : revisionAt(history, time - retention, time).revision
  return revision !== undefined && revision > Math.max(history.compactRevision, 0)
    ? revision
    : undefined
}

export interface AutoCompactorHost {
  history(): StampedHistory
  /** The members' common time, which dates the revisions. */
  time(): number
  leading(): boolean
  propose(request: ProposedRequest): PromiseLike<ApplyReply>
}

/** Compacts history according to the auto-compaction flags while this member leads. */
export class AutoCompactor {
  readonly #clock: Clock
  readonly #log: Log
  readonly #host: AutoCompactorHost
  readonly #options: AutoCompaction
  #timer: Timer | undefined
  #pausedUntil = -Infinity
  /** A revision that the store had at a monotonic time. */
  #sample: { readonly revision: number; readonly at: number } | undefined

  constructor(clock: Clock, log: Log, options: AutoCompaction, host: AutoCompactorHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
    this.#options = options
  }

  /** The first look waits too, so an operator can still correct a retention that is too short. */
  start(): void {
    this.#timer = this.#clock.after(compactionTimes(this.#options).lookMs, () => {
      this.start()
      if (this.#host.leading()) void this.#compact()
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #expired(): number | undefined {
    const history = this.#host.history()
    const time = this.#host.time()
    const isDated = (history.stamps.newest?.time ?? 0) <= time + CLOCK_TOLERANCE_MS
    if (isDated || this.#options.mode === 'revision') {
      return expiredRevision(this.#options, history, time)
    }
    // Times never run backwards, so after a clock was ahead they stand still, and tell no age.
    const now = this.#clock.now()
    const sample = (this.#sample ??= { revision: history.revision, at: now })
    if (now - sample.at < this.#options.retention) return undefined
    this.#sample = { revision: history.revision, at: now }
    return sample.revision > history.compactRevision ? sample.revision : undefined
  }

  /** A failed compaction is retried at the next look. */
  async #compact(): Promise<void> {
    const what = `auto ${this.#options.mode} compaction`
    const started = this.#clock.now()
    if (started < this.#pausedUntil) return
    let revision: number | undefined
    try {
      revision = this.#expired()
      if (revision === undefined) return
      this.#log.info(`starting ${what}`, { revision })
      await this.#host.propose({ compaction: { revision, physical: false } })
    } catch (error) {
      const compacted = error instanceof MvccError && error.code === 'compacted'
      if (!compacted) {
        this.#log.warn(`failed ${what}`, { revision, error: errorText(error) })
        return
      }
    }
    this.#pausedUntil = started + compactionTimes(this.#options).intervalMs
    const tookMs = Math.round(this.#clock.now() - started)
    this.#log.info(`completed ${what}`, { revision, 'took-ms': tookMs })
  }
}
