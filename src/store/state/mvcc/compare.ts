import { compareBytes, EMPTY_BYTES } from '../../../base/index.ts'
import { CompareResult, CompareTarget, type Compare } from '../../../proto/generated/messages.ts'
import { MvccError } from './errors.ts'
import type { KeyIndex } from './key-index/key-index.ts'
import { keySpan, readPut, type MvccReadView } from './view.ts'

/** Counts the keys that one transaction's compares have read. */
export class CompareKeyBudget {
  #left: number

  constructor(keysMax: number) {
    this.#left = keysMax
  }

  /** Counts one key. Throws `tooManyOps` over the limit. */
  take(): void {
    this.#left -= 1
    if (this.#left < 0) throw new MvccError('tooManyOps')
  }
}

/** Whether all compares hold. Throws `tooManyOps` if they read too many keys. */
export function holdAll(
  view: MvccReadView,
  compares: readonly Compare[],
  looks: CompareKeyBudget,
): boolean {
  return compares.every((compare) => holds(view, compare, looks))
}

/**
 * Whether the compare holds for every key of its range. An empty range counts as one key whose
 * fields are zero, and a value compare on it always fails.
 */
function holds(view: MvccReadView, compare: Compare, looks: CompareKeyBudget): boolean {
  view.counts.ranges += 1
  let keys = 0
  let held = true
  view.keys.visitLive(keySpan(compare.key, compare.rangeEnd), (index) => {
    keys += 1
    looks.take()
    held = relates(order(view, index, compare), compare.result)
    return held
  })
  if (keys > 0) return held
  return compare.target !== CompareTarget.VALUE && relates(orderOfZeros(compare), compare.result)
}

/** An unknown result type always holds. */
function relates(difference: number, result: number): boolean {
  switch (result) {
    case CompareResult.EQUAL:
      return difference === 0
    case CompareResult.NOT_EQUAL:
      return difference !== 0
    case CompareResult.GREATER:
      return difference > 0
    case CompareResult.LESS:
      return difference < 0
    default:
      return true
  }
}

/**
 * Orders the stored field against the operand. An operand of the wrong type counts as zero or
 * empty.
 */
function order(view: MvccReadView, index: KeyIndex, compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.VERSION:
      return index.version - (compare.version ?? 0)
    case CompareTarget.CREATE:
      return index.createRevision - (compare.createRevision ?? 0)
    case CompareTarget.MOD:
      return index.main - (compare.modRevision ?? 0)
    case CompareTarget.LEASE:
      return orderOfIds(index.lease, compare.lease ?? 0n)
    case CompareTarget.VALUE:
      return compareBytes(
        readPut(view.pages, index.main, index.sub).value,
        compare.value ?? EMPTY_BYTES,
      )
    default:
      return 0
  }
}

function orderOfZeros(compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.VERSION:
      return -(compare.version ?? 0)
    case CompareTarget.CREATE:
      return -(compare.createRevision ?? 0)
    case CompareTarget.MOD:
      return -(compare.modRevision ?? 0)
    case CompareTarget.LEASE:
      return orderOfIds(0n, compare.lease ?? 0n)
    default:
      return 0
  }
}

function orderOfIds(a: bigint, b: bigint): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}
