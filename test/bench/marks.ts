/** A performance target: a required value (`must`) and a goal (`aim`). */
export interface Mark {
  /** Whether the target applies to the ratio to the other server, or to the value itself. */
  readonly on: 'ratio' | 'figure'
  readonly must: number
  readonly aim?: number
  /** Replaces both values against etcd 3.4, which uses less CPU for a put and more for a read. */
  readonly mustAgainst34?: number
}

/** The target that was reached. `alone` means that there was no value to compare. */
export type Reached = 'aim' | 'must' | 'missed' | 'alone'

const PUT_34 = 0.65
const READ_34 = 0.26

/** The target for CPU per write, as a ratio to etcd's. */
export const putCpu: Mark = { on: 'ratio', must: 0.5, aim: 0.25, mustAgainst34: PUT_34 }
/** The target for CPU per read, as a ratio to etcd's. */
export const getCpu: Mark = { on: 'ratio', must: 0.4, aim: 0.15, mustAgainst34: READ_34 }

export function ratio(must: number, aim: number): Mark {
  return { on: 'ratio', must, aim }
}

export function atMost(must: number): Mark {
  return { on: 'figure', must }
}

/** A goal for a figure that has no required value. */
export function aimAtMost(aim: number): Mark {
  return { on: 'figure', must: Infinity, aim }
}

/** The target values that apply against a version of etcd. */
export function markAgainst(mark: Mark, version: string): Pick<Mark, 'must' | 'aim'> {
  const { aim, must, mustAgainst34 } = mark
  if (mustAgainst34 !== undefined && version.startsWith('3.4.')) return { must: mustAgainst34 }
  return aim === undefined ? { must } : { must, aim }
}

/** Compares a value with its target. */
export function reached(
  value: number | undefined,
  { aim, must }: Pick<Mark, 'must' | 'aim'>,
  moreIsBetter: boolean,
): Reached {
  if (value === undefined) return 'alone'
  const reaches = (mark: number): boolean => (moreIsBetter ? value >= mark : value <= mark)
  if (aim !== undefined && reaches(aim)) return 'aim'
  return reaches(must) ? 'must' : 'missed'
}
