/** Thrown when the rules of one object exceed their cost budget. */
export const OVER_BUDGET = new Error('cost budget exceeded')

/** The budget for all rules of one object, in loop iterations: a few tenths of a second. */
const STEPS_MAX = 100_000

/** The remaining budget. It can be global because evaluation is synchronous. */
let left = STEPS_MAX

/** Resets the budget; called before each object is validated. */
export function renewBudget(): void {
  left = STEPS_MAX
}

export function isOverBudget(): boolean {
  return left < 0
}

/** Charges `steps`. Throws `OVER_BUDGET` when the budget is exhausted. */
export function spend(steps = 1): true {
  left -= steps
  if (left < 0) throw OVER_BUDGET
  return true
}

/** Scanning this many characters or items costs one step. */
const IN_A_STEP = 100
/** Caches the sizes of lists and maps, which rules may use many times. */
const counts = new WeakMap<object, number>()

/** The cost, in steps, of scanning a value once. */
export function costOf(value: unknown): number {
  return (typeof value === 'string' ? value.length : countOf(value)) / IN_A_STEP
}

function countOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 1
  const known = counts.get(value)
  if (known !== undefined) return known
  let count = 1
  for (const item of Object.values(value)) count += countOf(item)
  counts.set(value, count)
  return count
}
