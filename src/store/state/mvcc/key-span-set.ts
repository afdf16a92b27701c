import { lowerBound, upperBound } from '../../../base/index.ts'

/**
 * A growing set of latin1 keys, made of half-open spans. Overlapping and touching spans are merged,
 * so a lookup is one binary search.
 */
export class KeySpanSet {
  /** Disjoint, ascending: start and end of each in turn. */
  readonly #edges: string[] = []

  /** Adds `[from, to)`; nothing when it is empty. */
  add(from: string, to: string): void {
    if (to <= from) return
    const edges = this.#edges
    const start = lowerBound(edges, from)
    const end = upperBound(edges, to)
    // An odd count of edges before a point means that the point is inside a span.
    const opened = start % 2 === 0 ? [from] : []
    const closed = end % 2 === 0 ? [to] : []
    edges.splice(start, end - start, ...opened, ...closed)
  }

  addAll(other: KeySpanSet): void {
    for (let at = 0; at + 1 < other.#edges.length; at += 2) {
      this.add(other.#edges[at] as string, other.#edges[at + 1] as string)
    }
  }

  has(key: string): boolean {
    return this.endOf(key) !== undefined
  }

  /** The end of the span that has the key; undefined where none has it. */
  endOf(key: string): string | undefined {
    const next = upperBound(this.#edges, key)
    return next % 2 === 1 ? this.#edges[next] : undefined
  }

  /** Whether one span contains all of `[from, to)`, or `from` if that range is empty. */
  covers(from: string, to: string): boolean {
    const next = upperBound(this.#edges, from)
    return next % 2 === 1 && to <= (this.#edges[next] as string)
  }
}
