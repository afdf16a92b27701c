import type { RangeRequest } from '../../../proto/generated/messages.ts'
import type { KeyIndexHit } from '../key-index/hit.ts'
import { IncrementalKeyCounter } from '../key-index/key-count.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { storedBytes, type TwoPassRangeScan } from './measured-range.ts'
import { RangePutReader } from '../history/page-reader.ts'
import { answerBytes, limitOf, rangeAnswer, type RangeReplyKeyValue } from './range.ts'
import { keySpan, readRevision, type MvccReadView } from '../view.ts'
import { visitHits } from '../key-index/visit-hits.ts'

/** A long range in key order without filters, or a count-only range. */
export class KeyOrderRangeScan implements TwoPassRangeScan {
  readonly headerRevision: number
  readonly revision: number
  bytes = 0
  left = 0
  count = 0
  more = false
  readonly #view: MvccReadView
  readonly #pages: RangePutReader
  readonly #request: RangeRequest
  readonly #limit: number
  readonly #whole: MvccKeySpan
  /** The part of the span not scanned yet; undefined at the end. */
  #rest: MvccKeySpan | undefined
  /** Counts the keys past the limit. */
  #behind: IncrementalKeyCounter | undefined

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, request: RangeRequest) {
    this.#view = view
    this.#pages = new RangePutReader(view.pages, 'passing')
    this.#request = request
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    view.counts.ranges += 1
    this.#limit = request.countOnly ? 0 : limitOf(request)
    this.#whole = keySpan(request.key, request.rangeEnd)
    this.#rest = this.#whole
  }

  measure(keysMax: number): boolean {
    if (this.#rest !== undefined && this.left < this.#limit) {
      this.#visit(keysMax, (hit, keyBytes) => {
        this.bytes += answerBytes(hit, this.#request, keyBytes)
        this.left += 1
        return this.left < this.#limit
      })
      return false
    }
    if (this.#rest !== undefined) {
      this.#behind ??= new IncrementalKeyCounter(this.#view, this.#rest, this.revision)
      if (!this.#behind.step(keysMax)) return false
    }
    const behind = this.#behind?.count ?? 0
    this.count = this.left + behind
    this.more = behind > 0 && !this.#request.countOnly
    this.#rest = this.#whole
    return true
  }

  next(kvs: RangeReplyKeyValue[], keysMax: number, bytesMax: number): number {
    let bytes = 0
    this.#visit(keysMax, (hit) => {
      const kv = rangeAnswer(hit, this.#request)
      kvs.push(kv)
      bytes += storedBytes(kv)
      this.left -= 1
      return this.left > 0 && bytes < bytesMax
    })
    return bytes
  }

  /** Continues the scan until `take` returns false. */
  #visit(keysMax: number, take: (hit: KeyIndexHit, keyBytes: number) => boolean): void {
    if (this.#rest === undefined) return
    const search = {
      revision: this.revision,
      named: this.#request.keysOnly,
      pages: this.#pages,
    }
    this.#rest = visitHits(this.#view, this.#rest, search, keysMax, take)
  }
}
