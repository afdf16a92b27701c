import { IncrementalMergeSort } from '../../../base/index.ts'
import type { Lease } from './lease.ts'

interface RankedLease {
  readonly id: bigint
  readonly rank: number
}

/** All leases, the first to expire first. There may be very many, so they are sorted in steps. */
export class LeaseList {
  readonly #leases: Iterator<Lease>
  readonly #rankOf: (lease: Lease) => number
  readonly #sorted = new IncrementalMergeSort<RankedLease>(compare)

  constructor(leases: Iterator<Lease>, rankOf: (lease: Lease) => number) {
    this.#leases = leases
    this.#rankOf = rankOf
  }

  /** Reads at most `max` leases. Returns true once all are read. */
  gather(max: number): boolean {
    const found: RankedLease[] = []
    let next = this.#leases.next()
    for (; next.done !== true; next = this.#leases.next()) {
      found.push({ id: next.value.id, rank: this.#rankOf(next.value) })
      if (found.length === max) break
    }
    this.#sorted.add(found.sort(compare))
    return next.done === true
  }

  /** The next `max` ids; none at the end. `gather` must have finished. */
  next(max: number): readonly bigint[] {
    const ids: bigint[] = []
    while (ids.length < max && !this.#sorted.empty)
      ids.push((this.#sorted.take() as RankedLease).id)
    return ids
  }

  /** All ids in one step. */
  whole(): readonly bigint[] {
    while (!this.gather(Infinity));
    return this.next(Infinity)
  }
}

function compare(a: RankedLease, b: RankedLease): number {
  return a.rank - b.rank || (a.id < b.id ? -1 : 1)
}
