import type { Indexed } from './object-index.ts'

/** One change of one object. `now` is undefined when it was deleted, `before` when it is new. */
export interface ObjectEvent {
  readonly revision: number
  readonly path: string
  readonly now: Indexed | undefined
  readonly before: Indexed | undefined
}

/** So many of the latest events are not old. */
const FRESH = 256

/**
 * The latest changes in order. Watchers keep their place in it instead of a queue each, so that one
 * that stands still costs nothing; what has left it must be listed anew.
 */
export class EventLog {
  #events: ObjectEvent[] = []
  /** By place, of those fresh events that somebody was told of. */
  readonly #encoded = new Map<number, Map<string, Uint8Array>>()
  /** The place of the first event that is here. */
  #first = 0
  #bytes = 0
  /** Changes up to this revision may be missing. */
  #forgotten: number

  constructor(startRevision: number) {
    this.#forgotten = startRevision
  }

  /** The place behind the last event. */
  get end(): number {
    return this.#first + this.#events.length
  }

  get forgotten(): number {
    return this.#forgotten
  }

  /** Of the texts that are kept. Those that the index has too count: they may outlive it here. */
  get bytes(): number {
    return this.#bytes
  }

  add(event: ObjectEvent): void {
    this.#events.push(event)
    this.#bytes += sizeOf(event)
    this.#encoded.delete(this.end - FRESH - 1)
  }

  /** The event at a place; undefined when it has left. */
  at(place: number): ObjectEvent | undefined {
    return this.#events[place - this.#first]
  }

  /**
   * What was made of that event for watchers, by form: all who want the same form share the bytes.
   * It is undefined once the event is old: whoever is further behind encodes for himself.
   */
  encodedAt(place: number): Map<string, Uint8Array> | undefined {
    if (place < this.end - FRESH) return undefined
    if (!this.#encoded.has(place)) this.#encoded.set(place, new Map())
    return this.#encoded.get(place)
  }

  /** The place of the first change after `revision`; undefined when such a one may have left. */
  after(revision: number): number | undefined {
    if (revision < this.#forgotten) return undefined
    let low = 0
    let high = this.#events.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#events[middle]?.revision ?? Infinity) <= revision) low = middle + 1
      else high = middle
    }
    return this.#first + low
  }

  /** Half of it goes at once, so that an event costs no copying. */
  forgetHalf(): void {
    const left = this.#bytes / 2
    let count = 0
    for (const event of this.#events) {
      // The events of one revision stay or go together.
      if (this.#bytes <= left && event.revision > this.#forgotten) break
      this.#bytes -= sizeOf(event)
      this.#forgotten = event.revision
      this.#encoded.delete(this.#first + count)
      count++
    }
    this.#events = this.#events.slice(count)
    this.#first += count
  }
}

function sizeOf({ now, before }: ObjectEvent): number {
  return 200 + (now?.stored.text.length ?? 0) + (before?.stored.text.length ?? 0)
}
