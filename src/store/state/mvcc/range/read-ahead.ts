import type { EncodedMessage, KeyValue } from '../../../../proto/generated/messages.ts'
import type { HistoryPutReader } from '../history/put-reader.ts'
import { RecordWindow } from '../history/record-window.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { visitSome } from '../key-index/visit-some.ts'
import type { MvccReadView } from '../view.ts'

/** A record has about this many bytes besides its key and value. */
const FIELD_BYTES = 20
/** For each key that a caller asks for, the next window gets this much work. */
const WORK_PER_KEY = 8

/** The keys that a range has yet to return. */
export interface RangeRemainder {
  readonly span: MvccKeySpan
  readonly revision: number
  readonly limit: number
}

/** The capacity of one window. */
export interface WindowSize {
  readonly records: number
  readonly bytes: number
}

/**
 * Reads the records of a long range in windows. It fills one window while the other is taken, so
 * that the client has work meanwhile.
 */
export class ReadAhead {
  /** The part of the span that is in no window yet; undefined at its end. */
  rest: MvccKeySpan | undefined
  readonly #view: MvccReadView
  readonly #revision: number
  readonly #singly: HistoryPutReader
  /** How many more keys may enter a window. */
  #left: number
  #filling: RecordWindow
  #ready: RecordWindow
  #taken = 0

  /** `singly` reads the records that a window has left unread. */
  constructor(
    view: MvccReadView,
    { span, revision, limit }: RangeRemainder,
    { records, bytes }: WindowSize,
    singly: HistoryPutReader,
  ) {
    this.rest = span
    this.#view = view
    this.#revision = revision
    this.#singly = singly
    this.#left = limit
    this.#filling = new RecordWindow(view.pages, records, bytes)
    this.#ready = new RecordWindow(view.pages, records, bytes)
  }

  get isDone(): boolean {
    return !this.#hasMoreKeys && this.#filling.count === 0 && this.#taken === this.#ready.count
  }

  /**
   * Up to `keysMax` more records, possibly none. They end with the one that reaches `bytesMax`, and
   * are valid until the next call.
   */
  next(keysMax: number, bytesMax: number): readonly EncodedMessage<KeyValue>[] {
    if (this.#fill(WORK_PER_KEY * keysMax) && this.#taken === this.#ready.count) this.#swap()
    const ready = this.#ready
    const puts: EncodedMessage<KeyValue>[] = []
    let bytes = 0
    while (this.#taken < ready.count && puts.length < keysMax && bytes < bytesMax) {
      const record = this.#taken++
      const put =
        ready.putAt(record) ?? this.#singly.putAt(ready.mainAt(record), ready.subAt(record))
      puts.push(put)
      bytes += put.end - put.start
    }
    return puts
  }

  get #hasMoreKeys(): boolean {
    return this.rest !== undefined && this.#left > 0
  }

  /** Works on the next window. Returns whether that is complete. */
  #fill(workMax: number): boolean {
    const window = this.#filling
    if (this.rest === undefined || this.#left === 0 || window.isFull) return window.read(workMax)
    let work = 0
    this.rest = visitSome(this.#view.keys, this.rest, (index, keys, at) => {
      const place = index.find(this.#revision)
      if (place >= 0 && index.liveAt(place)) {
        const bytes = FIELD_BYTES + keys.bytesAt(at) + index.valueBytes
        window.add(index.mainAt(place), index.subAt(place), bytes)
        this.#left -= 1
      }
      return ++work < workMax && this.#left > 0 && !window.isFull
    })
    return false
  }

  #swap(): void {
    const emptied = this.#ready
    emptied.clear()
    this.#ready = this.#filling
    this.#filling = emptied
    this.#taken = 0
  }
}
