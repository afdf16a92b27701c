import { IncrementalMergeSort } from '../../../../base/index.ts'
import type { RangeRequest } from '../../../../proto/generated/messages.ts'
import type { KeyIndexHit } from '../key-index/key-index-hit.ts'
import { KeyCounter } from '../key-index/key-counter.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { storedBytes, type TwoPassRangeScan } from './measured-range.ts'
import { RangePutReader } from '../history/range-put-reader.ts'
import {
  answerBytes,
  comparator,
  fetchLimit,
  limitOf,
  ordering,
  rangeAnswer,
  wantedOf,
  type RangeReplyKeyValue,
} from './range.ts'
import { keySpan, readRevision, type MvccReadView } from '../view.ts'
import { visitHits } from '../key-index/visit-hits.ts'

/** The largest limit for which selecting the top keys fits into one step. */
const FIRST_KEYS_MAX = 1000

/**
 * A long range with a sort order or filters. It must examine all keys before it returns the first:
 * each step sorts its own hits, and the reply merges these runs.
 */
export class SelectedRangeScan implements TwoPassRangeScan {
  readonly headerRevision: number
  readonly revision: number
  bytes = 0
  count = 0
  more = false
  readonly #view: MvccReadView
  readonly #pages: RangePutReader
  readonly #request: RangeRequest
  readonly #limit: number
  readonly #found: IncrementalMergeSort<KeyIndexHit>
  #rest: MvccKeySpan | undefined
  /** How many more keys may be fetched. */
  #fetch: number
  /** Counts the keys that are not fetched. */
  #behind: KeyCounter | undefined
  /** The hits of the reply, and how many of them were produced. */
  readonly #chosen: KeyIndexHit[] = []
  #answered = 0

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, request: RangeRequest) {
    this.#view = view
    this.#pages = new RangePutReader(view.pages, 'passing')
    this.#request = request
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    view.counts.ranges += 1
    this.#rest = keySpan(request.key, request.rangeEnd)
    this.#fetch = fetchLimit(request)
    this.#limit = limitOf(request)
    // One extra hit shows whether there are more.
    const wanted = this.#limit <= FIRST_KEYS_MAX ? this.#limit + 1 : Infinity
    this.#found = new IncrementalMergeSort(comparator(request), wanted)
  }

  get left(): number {
    return this.#chosen.length - this.#answered
  }

  measure(keysMax: number): boolean {
    if (this.#rest !== undefined) {
      this.#gather(this.#rest, keysMax)
      return false
    }
    if (this.#behind !== undefined) {
      if (!this.#behind.step(keysMax)) return false
      this.count += this.#behind.count
      this.#behind = undefined
    }
    for (let looked = 0; this.#chosen.length < this.#limit; looked++) {
      if (looked === keysMax) return false
      const hit = this.#found.take()
      if (hit === undefined) return true
      this.#chosen.push(hit)
      this.bytes += answerBytes(hit, this.#request, hit.key.length)
    }
    this.more = !this.#found.empty
    return true
  }

  next(kvs: RangeReplyKeyValue[], keysMax: number, bytesMax: number): number {
    const last = this.#answered + keysMax
    let bytes = 0
    for (; this.#answered < last && bytes < bytesMax; this.#answered++) {
      const hit = this.#chosen[this.#answered]
      if (hit === undefined) break
      const kv = rangeAnswer(hit, this.#request)
      kvs.push(kv)
      bytes += storedBytes(kv)
    }
    return bytes
  }

  #gather(rest: MvccKeySpan, keysMax: number): void {
    const search = { revision: this.revision, named: true, pages: this.#pages }
    const found: KeyIndexHit[] = []
    const left = visitHits(this.#view, rest, search, keysMax, (hit) => {
      found.push(hit)
      return found.length < this.#fetch
    })
    this.count += found.length
    this.#fetch -= found.length
    this.#found.add(ordering(wantedOf(found, this.#request), this.#request))
    this.#rest = undefined
    if (left === undefined) return
    if (this.#fetch > 0) this.#rest = left
    else this.#behind = new KeyCounter(this.#view, left, this.revision)
  }
}
