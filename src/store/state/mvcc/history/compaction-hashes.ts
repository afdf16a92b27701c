import type { HistoryHash, HistoryHasher } from './history-hasher.ts'

/** As many as etcd keeps. */
const HASHES_KEPT = 10

/**
 * The hashes of the last compactions, each taken before the compaction removed anything. Like
 * etcd, HashKV answers with them, so the hash at a revision is the same before and after a
 * compaction at that revision. They are kept in memory only.
 */
export class CompactionHashes {
  readonly #hashes: HistoryHash[] = []
  #pending: HistoryHasher | undefined

  /** Sets the hash to compute for a new compaction, and drops an unfinished one. */
  begin(hasher: HistoryHasher | undefined): void {
    this.#pending = hasher
  }

  /** Does about `workMax` of work. Returns true when the compaction may remove history. */
  step(workMax: number): boolean {
    const hasher = this.#pending
    if (hasher === undefined) return true
    const end = hasher.workDone + workMax
    while (hasher.step()) if (hasher.workDone >= end) return false
    if (this.#hashes.push(hasher.result) > HASHES_KEPT) this.#hashes.shift()
    this.#pending = undefined
    return true
  }

  at(revision: number): HistoryHash | undefined {
    return this.#hashes.find((hash) => hash.revision === revision)
  }
}
