import type { Op } from '../../../client/index.ts'
import { BYTES_PER_WRITE } from './limits.ts'

/** A change of one key, and its size. */
export interface MigrationKeyChange {
  readonly op: Op
  readonly bytes: number
}

/** Splits changes, in order, into the fewest transactions that fit a member's default limits. */
export function* batchesOf(
  changes: readonly MigrationKeyChange[],
  opsMax: number,
): Generator<readonly Op[]> {
  let ops: Op[] = []
  let bytes = 0
  for (const change of changes) {
    if (ops.length > 0 && (ops.length >= opsMax || bytes + change.bytes > BYTES_PER_WRITE)) {
      yield ops
      ops = []
      bytes = 0
    }
    ops.push(change.op)
    bytes += change.bytes
  }
  if (ops.length > 0) yield ops
}
