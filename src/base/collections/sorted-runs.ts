import { Heap } from './heap.ts'

/** Some in their order, of which the first `taken` are gone. */
interface Run<T> {
  readonly items: readonly T[]
  /** Its place among the runs, for what is equal. */
  readonly at: number
  taken: number
  heapSlot: number
}

/** The first few are told from all others once so many have come. */
const HELD_MIN = 1000

/**
 * Sorts in steps: each step sorts what it has found, and all of that is merged as it is taken.
 * Where no more than the first `wanted` are, few others are held.
 */
export class SortedRuns<T> {
  readonly #wanted: number
  readonly #runs: Heap<Run<T>>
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

  /** Adds some that are sorted already. */
  add(items: readonly T[]): void {
    if (items.length === 0) return
    this.#runs.push({ items, at: this.#added++, taken: 0, heapSlot: -1 })
    this.#held += items.length
    if (this.#held > HELD_MIN + 2 * this.#wanted) this.#dropUnwanted()
  }

  /** The first of those that are left; of equal ones that which was added first. */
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

function first<T>({ items, taken }: Run<T>): T {
  return items[taken] as T
}
