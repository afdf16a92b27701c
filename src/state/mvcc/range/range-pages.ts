import type { RangeRequest } from '../../../proto/generated/messages.ts'
import type { Hit } from '../key-index/hit.ts'
import type { KeySpan } from '../key-index/key-span.ts'
import { KeyCount } from '../key-index/key-count.ts'
import { PassingReader } from '../history/page-reader.ts'
import { rangeAnswer, wantsKeys, type AnsweredKey } from './range.ts'
import { keySpan, readRevision, type View } from '../view.ts'
import { visitHits } from '../key-index/visit-hits.ts'

/** Keys, or writes, that are looked at for one part. */
const LOOKS_MAX = 2000

/** One part of a long range. */
export interface RangePage {
  readonly kvs: readonly AnsweredKey[]
  /** Nothing follows. The next two are known then; before they are 0 and false. */
  readonly last: boolean
  readonly count: number
  readonly more: boolean
}

/**
 * A range read in parts, in key order, without filters, all parts at the revision that was the
 * newest at the start, or the one asked for.
 */
export class RangePages {
  /** The store's revision at the start, for the header of the last part. */
  readonly headerRevision: number
  readonly #view: View
  readonly #pages: PassingReader
  readonly #request: RangeRequest
  readonly revision: number
  readonly #limit: number
  /** What is still to be gone through; undefined at the end. */
  #rest: KeySpan | undefined
  #answered = 0
  /** Of the keys behind the limit. */
  #behind: KeyCount | undefined

  /** Throws `futureRevision` or `compacted`. */
  constructor(view: View, request: RangeRequest) {
    this.#view = view
    this.#pages = new PassingReader(view.pages)
    this.#request = request
    this.revision = readRevision(view, request.revision)
    this.headerRevision = view.revision
    this.#view.counts.ranges += 1
    this.#limit = request.limit > 0 ? request.limit : Infinity
    this.#rest = keySpan(request.key, request.rangeEnd)
  }

  /**
   * Up to `keysMax` more keys; there may be none yet, since no more than `LOOKS_MAX` are looked at.
   * Throws `compacted` when the revision went away meanwhile.
   */
  next(keysMax: number): RangePage {
    readRevision(this.#view, this.revision)
    const kvs: AnsweredKey[] = []
    const limit = Math.min(keysMax, this.#limit - this.#answered)
    if (this.#rest !== undefined && limit > 0) {
      const search = {
        revision: this.revision,
        named: wantsKeys(this.#request),
        pages: this.#pages,
      }
      const { to } = this.#rest
      let next: Hit | undefined
      this.#rest = visitHits(this.#view, this.#rest, search, LOOKS_MAX, (hit) => {
        // One more is looked at, to know whether this part is the last.
        if (kvs.length === limit) next = hit
        else kvs.push(rangeAnswer(hit, this.#request))
        return next === undefined
      })
      if (next !== undefined) this.#rest = { from: next.key, to }
      this.#answered += kvs.length
    }
    const left = this.#countLeft()
    if (left === undefined) return { kvs, last: false, count: 0, more: false }
    return { kvs, last: true, count: this.#answered + left, more: left > 0 }
  }

  /** How many keys are behind the limit; undefined before it, or while they are being counted. */
  #countLeft(): number | undefined {
    if (this.#rest === undefined) return 0
    if (this.#answered < this.#limit) return undefined
    this.#behind ??= new KeyCount(this.#view, this.#rest, this.revision)
    return this.#behind.step(LOOKS_MAX) ? this.#behind.count : undefined
  }
}
