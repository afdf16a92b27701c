import { Heap } from './heap.ts'

/** A sorted run whose first `taken` items are consumed. */
interface MergeSortRun<T> {
  readonly items: readonly T[]
  /** The run's sequence number, which breaks ties. */
  readonly at: number
  taken: number
  heapSlot: number
}

/** Unwanted items are dropped only when more than this many are held. */
const HELD_MIN = 1000

/**
 * An incremental merge sort: callers add sorted runs, and `take` merges them. If only the first
 * `wanted` items are needed, most others are dropped early.
 */
export class IncrementalMergeSort<T> {
  readonly #wanted: number
  readonly #runs: Heap<MergeSortRun<T>>
  #added = 0
  #held = 0

  constructor(compare: (a: T, b: T) => number, wanted = Infinity) {
    this.#wanted = wanted
    this.#runs = new Heap((a, b) => (compare(first(a), first(b)) || a.at - b.at) < 0)
  }

  /** Whether all were taken. */
  get empty(): boolean {
    return this.#runs.size === 0
  }

  /** Adds a sorted run. */
  add(items: readonly T[]): void {
    if (items.length === 0) return
    this.#runs.push({ items, at: this.#added++, taken: 0, heapSlot: -1 })
    this.#held += items.length
    if (this.#held > HELD_MIN + 2 * this.#wanted) this.#dropUnwanted()
  }

  /** Removes the smallest item. Equal items come out in the order in which they were added. */
  take(): T | undefined {
    const run = this.#runs.peek()
    if (run === undefined) return undefined
    const item = first(run)
    run.taken += 1
    this.#held -= 1
    if (run.taken < run.items.length) this.#runs.moved(run)
    else this.#runs.pop()
    return item
  }

  #dropUnwanted(): void {
    const wanted = Array.from({ length: this.#wanted }, () => this.take() as T)
    this.#runs.clear()
    this.#held = 0
    this.add(wanted)
  }
}

function first<T>({ items, taken }: MergeSortRun<T>): T {
  return items[taken] as T
}
