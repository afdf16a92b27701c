import type { Op } from '../index.ts'
import { BYTES_PER_WRITE } from './limits.ts'

/** A change of one key, and how large it is. */
export interface Change {
  readonly op: Op
  readonly bytes: number
}

/** Changes in their order, cut into as few transactions as members take. */
export function* batchesOf(changes: readonly Change[], opsMax: number): Generator<readonly Op[]> {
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
