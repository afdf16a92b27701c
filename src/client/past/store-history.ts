import { EMPTY_BYTES, type PastTimeSelector } from '../../base/index.ts'
import type { RevisionAtResponse } from '../../proto/index.ts'
import type { KeyValue } from '../key-value.ts'
import type { RevisionBatch } from '../revision-batcher.ts'
import { PastError } from './past-error.ts'
import { pointText, type HistoryPoint } from './point.ts'
import { replayWatch } from './replay-watch.ts'
import type { ArchivePoint, KeyHistorySource, StampedRevision } from './source.ts'
import type { StoreReader } from './store-reader.ts'

/** One request for stamps covers this many revisions, and this many bytes of their changes. */
const STAMPED_REVISIONS = 1000
const STAMPED_BYTES = 1024 * 1024
/** The user's clock may be this far ahead of the store's. */
const CLOCK_TOLERANCE_MS = 1000

/**
 * Where a point lies in the store's history.
 * - `kept`: the store has it.
 * - `earlier`: it is before the oldest point that the store can name, which is `next`.
 * - `later`: the store has not reached the revision.
 * - `undated`: the revisions around the time have no times.
 */
export type StorePosition =
  | { readonly type: 'kept'; readonly revision: number }
  | { readonly type: 'earlier'; readonly next: HistoryPoint }
  | { readonly type: 'later'; readonly next: undefined }
  | { readonly type: 'undated'; readonly next: HistoryPoint | undefined }

/** The history that the store had when it was opened, and the place of one point in it. */
export class StoreHistory implements KeyHistorySource {
  readonly reader: StoreReader
  readonly first: number
  readonly last: number
  /** Undefined for a server without times. */
  readonly times: RevisionAtResponse | undefined
  /** The point that was asked for. A duration counts from the store's time, if it has one. */
  readonly wanted: ArchivePoint

  private constructor(
    reader: StoreReader,
    { first, last }: Pick<KeyHistorySource, 'first' | 'last'>,
    times: RevisionAtResponse | undefined,
    wanted: ArchivePoint,
  ) {
    this.reader = reader
    this.first = first
    this.last = last
    this.times = times
    this.wanted = wanted
  }

  /** Without `when`, the point is the oldest revision. Throws `future` for a time. */
  static async open(
    reader: StoreReader,
    when: PastTimeSelector | undefined,
  ): Promise<StoreHistory> {
    const times = await reader.revisionAt(when)
    const first = times ? Math.max(times.compactRevision, 1) : await reader.oldestRevision()
    const last = await reader.latest()
    const now = times?.now ?? reader.caller.clock.wallTime()
    const wanted = when === undefined ? { revision: first } : absolute(when, now)
    if ('time' in wanted && wanted.time > now + CLOCK_TOLERANCE_MS) {
      const text = `${new Date(wanted.time).toISOString()} is in the future`
      throw new PastError('future', `${text}; the time is now ${new Date(now).toISOString()}`)
    }
    return new StoreHistory(reader, { first, last }, times, wanted)
  }

  async position(): Promise<StorePosition> {
    const { wanted, times, first } = this
    if ('revision' in wanted) {
      if (wanted.revision > this.last) return { type: 'later', next: undefined }
      if (wanted.revision >= first) return { type: 'kept', revision: wanted.revision }
      return { type: 'earlier', next: { revision: first, time: await this.timeOf(first) } }
    }
    if (times === undefined) return { type: 'undated', next: undefined }
    const { revision, oldest, next } = times
    if (revision > 0) return { type: 'kept', revision }
    if (oldest === undefined || wanted.time >= oldest.time) return { type: 'undated', next }
    // `oldest` is the last of the revisions that share its time.
    if (oldest.revision > first && (await this.timeOf(first)) === undefined) {
      return { type: 'undated', next: oldest }
    }
    return { type: 'earlier', next: { revision: first, time: oldest.time } }
  }

  /** The error for a point that is not `kept`. */
  refusal({ type, next }: Exclude<StorePosition, { type: 'kept' }>): PastError {
    if (type === 'earlier') return notKept(next)
    if (type === 'later') return notReached(this.last)
    if (this.times === undefined) {
      const why = 'this server does not record when revisions are written'
      return new PastError('noTimes', `${why}; name a revision from ${this.first} to ${this.last}`)
    }
    const isMisdated = (next?.time ?? 0) > this.times.now + CLOCK_TOLERANCE_MS
    const why = isMisdated
      ? 'a wrong clock has dated the revisions around that time'
      : 'the revisions around that time have no times, because etcd or an older Keelson wrote them'
    const other = next && !isMisdated ? `, or a time from ${pointText(next)} on` : ''
    return new PastError('noTimes', `${why}; name a revision${other}`, { next })
  }

  keysAt(revision: number): AsyncIterable<readonly KeyValue[]> {
    return this.reader.pages(revision)
  }

  timeOf(revision: number): Promise<number | undefined> {
    return this.reader.timeOf(revision)
  }

  async *changes(after: number, until: number): AsyncGenerator<StampedRevision, void, void> {
    let held: RevisionBatch[] = []
    let heldBytes = 0
    for await (const batch of replayWatch(this.reader, after, until, this.times !== undefined)) {
      const bytes = bytesOf(batch)
      if (held.length >= STAMPED_REVISIONS || heldBytes + bytes > STAMPED_BYTES) {
        yield* await this.#stamped(held)
        held = []
        heldBytes = 0
      }
      held.push(batch)
      heldBytes += bytes
    }
    yield* await this.#stamped(held)
  }

  async #stamped(batches: readonly RevisionBatch[]): Promise<readonly StampedRevision[]> {
    const writes = batches.map(({ revision, events: [event] }) => {
      return { revision, key: event?.kv.key ?? EMPTY_BYTES }
    })
    const stamps = this.times && writes.length > 0 ? await this.reader.stamps(writes) : []
    return batches.map((batch, at) => {
      return { ...batch, time: stamps[at]?.time || undefined, user: stamps[at]?.user || undefined }
    })
  }
}

/** The error for a point before `oldest`. */
export function notKept(oldest: HistoryPoint): PastError {
  const text = `the history does not reach back that far; it begins at ${pointText(oldest)}`
  return new PastError('notKept', text, { next: oldest })
}

/** The error for a revision after `last`. */
export function notReached(last: number): PastError {
  return new PastError('future', `there is no such revision yet; the last is ${last}`)
}

function absolute(when: PastTimeSelector, now: number): ArchivePoint {
  if (when.type === 'revision') return { revision: when.revision }
  return { time: when.type === 'time' ? when.time : Math.max(now - when.milliseconds, 0) }
}

function bytesOf({ events }: RevisionBatch): number {
  return events.reduce((sum, { kv, previous }) => {
    return sum + kv.key.length + kv.value.length + (previous?.value.length ?? 0)
  }, 0)
}
