import type { RangeRequest } from '../../../proto/generated/messages.ts'
import type { KeyIndexHit } from '../key-index/hit.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { IncrementalKeyCounter } from '../key-index/key-count.ts'
import { RangePutReader } from '../history/page-reader.ts'
import { storedBytes } from './measured-range.ts'
import { rangeAnswer, wantsKeys, type RangeReplyKeyValue } from './range.ts'
import { keySpan, readRevision, type MvccReadView } from '../view.ts'
import { visitHits } from '../key-index/visit-hits.ts'

/** The most keys or writes examined for one part. */
const LOOKS_MAX = 2000

/** One part of a long range. */
export interface RangePage {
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
  readonly #pages: RangePutReader
  readonly #request: RangeRequest
  readonly revision: number
  readonly #limit: number
  /** The part of the span not scanned yet; undefined at the end. */
  #rest: MvccKeySpan | undefined
  #answered = 0
  /** Counts the keys past the limit. */
  #behind: IncrementalKeyCounter | undefined

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, request: RangeRequest) {
    this.#view = view
    this.#pages = new RangePutReader(view.pages, 'passing')
    this.#request = request
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    this.#view.counts.ranges += 1
    this.#limit = request.limit > 0 ? request.limit : Infinity
    this.#rest = keySpan(request.key, request.rangeEnd)
  }

  /**
   * Returns up to `keysMax` more keys; possibly none, since at most `LOOKS_MAX` are examined.
   * The part ends with the key that reaches `bytesMax`. Throws `compacted` if the revision was
   * compacted meanwhile.
   */
  next(keysMax: number, bytesMax = Infinity): RangePage {
    readRevision(this.#view, this.revision)
    const kvs: RangeReplyKeyValue[] = []
    const limit = Math.min(keysMax, this.#limit - this.#answered)
    if (this.#rest !== undefined && limit > 0) {
      const search = {
        revision: this.revision,
        named: wantsKeys(this.#request),
        pages: this.#pages,
      }
      const { to } = this.#rest
      let next: KeyIndexHit | undefined
      let bytes = 0
      this.#rest = visitHits(this.#view, this.#rest, search, LOOKS_MAX, (hit, keyBytes) => {
        // Examine one more key, to learn whether this part is the last.
        if (kvs.length === limit || bytes >= bytesMax) {
          next = hit
          return false
        }
        const kv = rangeAnswer(hit, this.#request)
        kvs.push(kv)
        bytes += Math.max(storedBytes(kv), keyBytes)
        return true
      })
      if (next !== undefined) this.#rest = { from: next.key, to }
      this.#answered += kvs.length
    }
    const left = this.#countLeft()
    if (left === undefined) return { kvs, last: false, count: 0, more: false }
    return { kvs, last: true, count: this.#answered + left, more: left > 0 }
  }

  /** The number of keys past the limit; undefined until it is known. */
  #countLeft(): number | undefined {
    if (this.#rest === undefined) return 0
    if (this.#answered < this.#limit) return undefined
    this.#behind ??= new IncrementalKeyCounter(this.#view, this.#rest, this.revision)
    return this.#behind.step(LOOKS_MAX) ? this.#behind.count : undefined
  }
}
