import type { RaftStorageWrite } from '../../../store/raft/core/index.ts'
import type { SimDurableLog } from './sim-durable-log.ts'

/** The terms of a member's log, including writes that are not durable yet. */
export class LogTermView {
  #terms: number[] = []
  /** The first position whose term is known: the entry before the first, or a snapshot. */
  #base = 0

  constructor(log: SimDurableLog) {
    this.#base = log.firstIndex() - 1
    for (let index = this.#base; index <= log.lastIndex(); index++) {
      this.#terms.push(log.term(index) ?? 0)
    }
  }

  /** The first index that is known. */
  get first(): number {
    return this.#base
  }

  at(index: number): number | undefined {
    return this.#terms[index - this.#base]
  }

  /** Applies a submitted write. */
  apply({ entries, snapshot }: RaftStorageWrite): void {
    if (snapshot !== undefined) {
      this.#base = snapshot.index
      this.#terms = [snapshot.term]
    }
    const first = entries[0]?.index
    if (first === undefined) return
    this.#terms.length = first - this.#base
    for (const entry of entries) this.#terms.push(entry.term)
  }
}
