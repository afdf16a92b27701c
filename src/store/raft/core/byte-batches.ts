/**
 * Pieces of the log that count against a limit in bytes until an index is reached, oldest first.
 */
export interface LogByteBatches {
  readonly batches: { readonly lastIndex: number; readonly bytes: number }[]
  /** The total of all batches. */
  bytes: number
}

/** Releases every batch that ends at or below `index`. */
export function freeTo(counted: LogByteBatches, index: number): void {
  let freed = 0
  for (const batch of counted.batches) {
    if (batch.lastIndex > index) break
    counted.bytes -= batch.bytes
    freed++
  }
  counted.batches.splice(0, freed)
}
