/** The rules of one object would take too long. */
export const OVER_BUDGET = new Error('cost budget exceeded')

/** Steps of loops that the rules of one object may take together: some tenths of a second. */
const STEPS_MAX = 100_000

/** What the rules that run now may still take: they never wait, so there is one at a time. */
let left = STEPS_MAX

/** Gives the rules of another object their whole budget. */
export function renewBudget(): void {
  left = STEPS_MAX
}

export function isOverBudget(): boolean {
  return left < 0
}

/** Takes `steps`; throws `OVER_BUDGET` when there are none left. */
export function spend(steps = 1): true {
  left -= steps
  if (left < 0) throw OVER_BUDGET
  return true
}

/** So many letters or items are gone through in a step. */
const IN_A_STEP = 100
/** Lists and maps are counted once, however often rules use them. */
const counts = new WeakMap<object, number>()

/** The steps that it takes to go through a value once. */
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
