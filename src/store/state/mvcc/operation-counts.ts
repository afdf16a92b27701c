/**
 * Counts a store's operations since it was opened, as etcd does: each operation of a transaction
 * separately, a delete once however many keys it removes, and a read before a write (a compare, a
 * previous value) as a range. A rejected request counts no write.
 */
export class OperationCounts {
  ranges = 0
  puts = 0
  deletes = 0
  /** Requests with more than one operation. */
  txns = 0
  /** Bytes of keys and values that were put. */
  putBytes = 0
  /** Writes that compactions have removed. */
  compacted = 0

  get operations(): number {
    return this.ranges + this.puts + this.deletes
  }

  /** Adds the counts of the store that this one replaces. */
  takeOver(former: OperationCounts): void {
    this.ranges += former.ranges
    this.puts += former.puts
    this.deletes += former.deletes
    this.txns += former.txns
    this.putBytes += former.putBytes
    this.compacted += former.compacted
  }
}
