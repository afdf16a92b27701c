import type { RangeRequest } from '../../../../proto/generated/messages.ts'
import { KeyCounter } from '../key-index/key-counter.ts'
import { limitOf, type RangeReplyKeyValue } from './range.ts'
import { RangeCursor } from './range-cursor.ts'
import { readRevision, type MvccReadView } from '../view.ts'

/** The most keys or writes examined for one part. */
const LOOKS_MAX = 2000

/** One part of a long range. */
export interface RangePage {
  /** They are valid until the next part is read. */
  readonly kvs: readonly RangeReplyKeyValue[]
  /** Whether this is the last part. Until then `count` is 0 and `more` is false. */
  readonly last: boolean
  readonly count: number
  readonly more: boolean
}

/** A range read in parts, in key order and without filters. All parts read the same revision. */
export class PagedRangeReader {
  /** The store's revision at the start, for the header of the last part. */
  readonly headerRevision: number
  readonly #view: MvccReadView
  readonly revision: number
  readonly #cursor: RangeCursor
  /** Counts the keys past the limit. */
  #behind: KeyCounter | undefined

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, request: RangeRequest) {
    this.#view = view
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    this.#view.counts.ranges += 1
    this.#cursor = new RangeCursor(view, request, this.revision, limitOf(request))
  }

  /**
   * Returns up to `keysMax` more keys; possibly none, since at most `LOOKS_MAX` are examined.
   * The part ends with the key that reaches `bytesMax`. Throws `compacted` if the revision was
   * compacted meanwhile.
   */
  next(keysMax: number, bytesMax = Infinity): RangePage {
    readRevision(this.#view, this.revision)
    const kvs: RangeReplyKeyValue[] = []
    this.#cursor.next(kvs, { keysMax, looksMax: LOOKS_MAX, bytesMax })
    const left = this.#countLeft()
    if (left === undefined) return { kvs, last: false, count: 0, more: false }
    return { kvs, last: true, count: this.#cursor.count + left, more: left > 0 }
  }

  /** Frees what was read ahead. Call it in the end, and when the next part is not wanted soon. */
  release(): void {
    this.#cursor.release()
  }

  /** The number of keys past the limit; undefined until it is known. */
  #countLeft(): number | undefined {
    const { isDone, rest } = this.#cursor
    if (!isDone) return undefined
    if (rest === undefined) return 0
    this.#behind ??= new KeyCounter(this.#view, rest, this.revision)
    return this.#behind.step(LOOKS_MAX) ? this.#behind.count : undefined
  }
}
