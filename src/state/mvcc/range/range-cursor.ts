import type { RangeRequest } from '../../../proto/generated/messages.ts'
import { RangePutReader } from '../history/page-reader.ts'
import type { KeyIndexHit } from '../key-index/hit.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { visitHits } from '../key-index/visit-hits.ts'
import { keySpan, type MvccReadView } from '../view.ts'
import { storedBytes } from './measured-range.ts'
import { rangeAnswer, type RangeReplyKeyValue } from './range.ts'
import { RangeReadAhead, type WindowSize } from './read-ahead.ts'

/** After this many keys, a range knows whether its records are scattered, and how large they are. */
const SAMPLE_KEYS = 1000
/** A window takes this share of the history, but between one and four times the page cache. */
const WINDOW_SHARE = 1 / 16
const WINDOW_CACHES_MAX = 4
/** A window pays only if it has at least one record for this many pages. */
const PAGES_PER_RECORD = 1

/** The limits of one step. */
export interface RangeStep {
  /** The keys to return. */
  readonly keysMax: number
  /** The keys to examine, deleted ones included. */
  readonly looksMax: number
  /** The step ends with the key that reaches this. */
  readonly bytesMax: number
}

/**
 * Produces the key-values of a long range in key order, step by step. If their records turn out to
 * be scattered over the history, it reads them ahead, grouped by page. The caller must keep the
 * revision uncompacted, and must call {@link close}.
 */
export class RangeCursor {
  /** The key-values that were produced. */
  count = 0
  readonly #view: MvccReadView
  readonly #request: RangeRequest
  readonly #revision: number
  readonly #limit: number
  readonly #puts: RangePutReader
  #rest: MvccKeySpan | undefined
  #bytes = 0
  #isSampled = false
  #ahead: RangeReadAhead | undefined

  constructor(view: MvccReadView, request: RangeRequest, revision: number, limit: number) {
    this.#view = view
    this.#request = request
    this.#revision = revision
    this.#limit = limit
    this.#puts = new RangePutReader(view.pages, 'passing')
    this.#rest = keySpan(request.key, request.rangeEnd)
  }

  get isDone(): boolean {
    return this.#ahead?.isDone ?? (this.#rest === undefined || this.count === this.#limit)
  }

  /** Once it is done, the part of the span behind the limit; undefined if there is none. */
  get rest(): MvccKeySpan | undefined {
    return this.#ahead === undefined ? this.#rest : this.#ahead.rest
  }

  /** Whether the next step may overwrite the bytes of the key-values that this one has added. */
  get reusesMemory(): boolean {
    return this.#ahead !== undefined
  }

  /** Adds the next key-values to `kvs`, possibly none. Returns their bytes. */
  next(kvs: RangeReplyKeyValue[], step: RangeStep): number {
    if (this.isDone) return 0
    if (!this.#isSampled && this.count >= SAMPLE_KEYS) this.#considerReadAhead()
    const before = kvs.length
    let bytes = 0
    if (this.#ahead === undefined) bytes = this.#readSingly(kvs, step)
    else {
      for (const put of this.#ahead.next(step.keysMax, step.bytesMax)) {
        kvs.push(put)
        bytes += storedBytes(put)
      }
    }
    this.count += kvs.length - before
    this.#bytes += bytes
    return bytes
  }

  /** Lets another range read ahead. It may be called again. */
  close(): void {
    this.#isSampled = true
    if (this.#view.pages.readerAhead === this) this.#view.pages.readerAhead = undefined
  }

  #readSingly(kvs: RangeReplyKeyValue[], { keysMax, looksMax, bytesMax }: RangeStep): number {
    const span = this.#rest
    if (span === undefined) return 0
    const search = { revision: this.#revision, named: this.#request.keysOnly, pages: this.#puts }
    let left = Math.min(keysMax, this.#limit - this.count)
    let bytes = 0
    let next: KeyIndexHit | undefined
    this.#rest = visitHits(this.#view, span, search, looksMax, (hit, keyBytes) => {
      // Examine one more key, to learn whether this step is the last.
      if (left === 0 || bytes >= bytesMax) {
        next = hit
        return false
      }
      const kv = rangeAnswer(hit, this.#request)
      kvs.push(kv)
      left -= 1
      bytes += Math.max(storedBytes(kv), keyBytes)
      return true
    })
    if (next !== undefined) this.#rest = { from: next.key, to: span.to }
    return bytes
  }

  #considerReadAhead(): void {
    this.#isSampled = true
    const { keys, pages } = this.#view
    const span = this.#rest
    const isScattered = this.#puts.diskReads > this.count / 2
    if (span === undefined || !isScattered || this.#request.keysOnly) return
    const limit = this.#limit - this.count
    const size = this.#windowSize(Math.min(keys.countLive(span), limit))
    // Only one range at a time has windows, which bounds their memory.
    if (size.records * PAGES_PER_RECORD < pages.count || pages.readerAhead !== undefined) return
    pages.readerAhead = this
    const remainder = { span, revision: this.#revision, limit }
    this.#ahead = new RangeReadAhead(this.#view, remainder, size, this.#puts)
  }

  #windowSize(keysLeft: number): WindowSize {
    const { pages } = this.#view
    const { cacheBytes } = pages.options
    const room = Math.min(
      Math.max(pages.bytes * WINDOW_SHARE, cacheBytes),
      WINDOW_CACHES_MAX * cacheBytes,
    )
    const recordBytes = this.#bytes / this.count
    const records = Math.min(Math.floor(room / recordBytes), keysLeft)
    return { records, bytes: Math.floor(Math.min(2 * records * recordBytes, room)) }
  }
}
