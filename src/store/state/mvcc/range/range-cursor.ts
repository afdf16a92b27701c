import { bytesToLatin1 } from '../../../../base/index.ts'
import type { RangeRequest } from '../../../../proto/generated/messages.ts'
import { readKeyValue } from '../history/key-value-bytes.ts'
import { RangePutReader } from '../history/range-put-reader.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { visitHits } from '../key-index/visit-hits.ts'
import { keySpan, type MvccReadView } from '../view.ts'
import { storedBytes } from './measured-range.ts'
import { rangeAnswer, type RangeReplyKeyValue } from './range.ts'
import { ReadAhead, type WindowSize } from './read-ahead.ts'

/** Each time that it has read this many keys singly, a range considers reading ahead. */
const SAMPLE_KEYS = 1000
/** A window takes this share of the history, but between one and four times the page cache. */
const WINDOW_SHARE = 1 / 16
const WINDOW_CACHES_MAX = 4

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
 * revision uncompacted, and must call {@link release} in the end.
 */
export class RangeCursor {
  /** The key-values that were produced. */
  count = 0
  readonly #view: MvccReadView
  readonly #request: RangeRequest
  readonly #revision: number
  readonly #limit: number
  readonly #puts: RangePutReader
  /** The part of the span behind the key-values that were produced. */
  #rest: MvccKeySpan | undefined
  #bytes = 0
  /** The counts when reading ahead was last considered. */
  #sampled = { count: 0, diskReads: 0 }
  #ahead: ReadAhead | undefined

  constructor(view: MvccReadView, request: RangeRequest, revision: number, limit: number) {
    this.#view = view
    this.#request = request
    this.#revision = revision
    this.#limit = limit
    this.#puts = new RangePutReader(view.pages, 'passing')
    this.#rest = keySpan(request.key, request.rangeEnd)
  }

  get isDone(): boolean {
    return this.#rest === undefined || this.count === this.#limit
  }

  /** Once it is done, the part of the span behind the limit; undefined if there is none. */
  get rest(): MvccKeySpan | undefined {
    return this.#rest
  }

  /** Whether the next step may overwrite the bytes of the key-values that this one has added. */
  get reusesMemory(): boolean {
    return this.#ahead !== undefined
  }

  /** Adds the next key-values to `kvs`, possibly none. Returns their bytes. */
  next(kvs: RangeReplyKeyValue[], step: RangeStep): number {
    const span = this.#rest
    if (span === undefined || this.isDone) return 0
    const isDue = this.count - this.#sampled.count >= SAMPLE_KEYS
    if (this.#ahead === undefined && isDue) this.#considerReadAhead(span)
    const before = kvs.length
    const bytes =
      this.#ahead === undefined
        ? this.#readSingly(kvs, span, step)
        : this.#readAhead(kvs, span, step, this.#ahead)
    this.count += kvs.length - before
    this.#bytes += bytes
    return bytes
  }

  /** Drops what was read ahead, and lets another range read ahead. The range can still go on. */
  release(): void {
    if (this.#ahead === undefined) return
    this.#ahead = undefined
    this.#view.pages.isReadAhead = false
    this.#beginSample()
  }

  #readAhead(
    kvs: RangeReplyKeyValue[],
    { to }: MvccKeySpan,
    { keysMax, bytesMax }: RangeStep,
    ahead: ReadAhead,
  ): number {
    const puts = ahead.next(keysMax, bytesMax)
    let bytes = 0
    for (const put of puts) {
      kvs.push(put)
      bytes += storedBytes(put)
    }
    const last = puts.at(-1)
    if (ahead.isDone) this.#rest = ahead.rest
    else if (last !== undefined) {
      const { key } = readKeyValue(last.bytes, last.start, last.end)
      this.#rest = { from: `${bytesToLatin1(key)}\0`, to }
    }
    return bytes
  }

  #readSingly(
    kvs: RangeReplyKeyValue[],
    span: MvccKeySpan,
    { keysMax, looksMax, bytesMax }: RangeStep,
  ): number {
    const search = { revision: this.#revision, named: this.#request.keysOnly, pages: this.#puts }
    let left = Math.min(keysMax, this.#limit - this.count)
    let bytes = 0
    let isCut = false
    const rest = visitHits(this.#view, span, search, looksMax, (hit, keyBytes) => {
      // Examine one more key, to learn whether this step is the last.
      isCut = left === 0 || bytes >= bytesMax
      if (isCut) return false
      const kv = rangeAnswer(hit, this.#request)
      kvs.push(kv)
      left -= 1
      bytes += Math.max(storedBytes(kv), keyBytes)
      return true
    })
    // The rest begins just behind the last examined key, but an extra key still belongs to it.
    this.#rest = isCut && rest !== undefined ? { ...rest, from: rest.from.slice(0, -1) } : rest
    return bytes
  }

  #beginSample(): void {
    this.#sampled = { count: this.count, diskReads: this.#puts.diskReads }
  }

  #considerReadAhead(span: MvccKeySpan): void {
    const { keys, pages } = this.#view
    const diskReads = this.#puts.diskReads - this.#sampled.diskReads
    const isScattered = diskReads > (this.count - this.#sampled.count) / 2
    this.#beginSample()
    if (!isScattered || this.#request.keysOnly || pages.isReadAhead) return
    const limit = this.#limit - this.count
    const size = this.#windowSize(Math.min(keys.countLive(span), limit))
    // A window with fewer records than there are pages would seldom find two in one page.
    if (size.records < pages.count) return
    pages.isReadAhead = true
    const remainder = { span, revision: this.#revision, limit }
    this.#ahead = new ReadAhead(this.#view, remainder, size, this.#puts)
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
