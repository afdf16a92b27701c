import { unzeroedBytes } from '../../../../base/index.ts'
import { EncodedMessage, type RangeRequest } from '../../../../proto/generated/messages.ts'
import { KeyCounter } from '../key-index/key-counter.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import type { TwoPassRangeScan } from './measured-range.ts'
import { RangePutReader } from '../history/range-put-reader.ts'
import { answerBytes, limitOf, type RangeReplyKeyValue } from './range.ts'
import { RangeCursor } from './range-cursor.ts'
import { keySpan, readRevision, type MvccReadView } from '../view.ts'
import { visitHits } from '../key-index/visit-hits.ts'

/** A long range in key order without filters, or a count-only range. */
export class PlainRangeScan implements TwoPassRangeScan {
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
  readonly #cursor: RangeCursor
  /** The part of the span not measured yet; undefined at the end. */
  #rest: MvccKeySpan | undefined
  /** Counts the keys past the limit. */
  #behind: KeyCounter | undefined

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, request: RangeRequest) {
    this.#view = view
    this.#pages = new RangePutReader(view.pages, 'passing')
    this.#request = request
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    view.counts.ranges += 1
    this.#limit = request.countOnly ? 0 : limitOf(request)
    this.#rest = keySpan(request.key, request.rangeEnd)
    this.#cursor = new RangeCursor(view, request, this.revision, this.#limit)
  }

  measure(keysMax: number): boolean {
    if (this.#rest !== undefined && this.left < this.#limit) {
      const search = { revision: this.revision, named: this.#request.keysOnly, pages: this.#pages }
      this.#rest = visitHits(this.#view, this.#rest, search, keysMax, (hit, keyBytes) => {
        this.bytes += answerBytes(hit, this.#request, keyBytes)
        this.left += 1
        return this.left < this.#limit
      })
      return false
    }
    if (this.#rest !== undefined) {
      this.#behind ??= new KeyCounter(this.#view, this.#rest, this.revision)
      if (!this.#behind.step(keysMax)) return false
    }
    const behind = this.#behind?.count ?? 0
    this.count = this.left + behind
    this.more = behind > 0 && !this.#request.countOnly
    return true
  }

  next(kvs: RangeReplyKeyValue[], keysMax: number, bytesMax: number): number {
    const added: RangeReplyKeyValue[] = []
    const bytes = this.#cursor.next(added, { keysMax, looksMax: keysMax, bytesMax })
    for (const kv of this.#cursor.reusesMemory ? copied(added, bytes) : added) kvs.push(kv)
    this.left -= added.length
    return bytes
  }

  release(): void {
    this.#cursor.release()
  }
}

/** Moves encoded key-values into one buffer of their own. */
function copied(kvs: readonly RangeReplyKeyValue[], totalBytes: number): RangeReplyKeyValue[] {
  if (kvs.length === 0) return []
  const own = unzeroedBytes(totalBytes)
  let end = 0
  return kvs.map((kv) => {
    if (!(kv instanceof EncodedMessage)) return kv
    const start = end
    own.set(kv.bytes.subarray(kv.start, kv.end), start)
    end += kv.end - kv.start
    return new EncodedMessage(own, start, end)
  })
}
