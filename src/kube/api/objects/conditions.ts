import { timeText } from '../times.ts'

/** The condition by which Keelson names the fields and annotations that have no effect. */
export const SETTINGS_IGNORED = 'SettingsIgnored'

/** What the conditions of all kinds have in common. */
export interface AnyCondition {
  readonly type: string
  readonly status: string
  readonly lastTransitionTime?: string | null | undefined
}

/** The condition of a type, if the list has one. */
export function conditionOf<Condition extends AnyCondition>(
  conditions: readonly Condition[] | undefined,
  type: string,
): Condition | undefined {
  return conditions?.find((condition) => condition.type === type)
}

/** Whether the list has the condition with the status `True`. */
export function isTrue(conditions: readonly AnyCondition[] | undefined, type: string): boolean {
  return conditionOf(conditions, type)?.status === 'True'
}

/** Adds or replaces a condition. Its transition time becomes `now` only if its status changes. */
export function withCondition<Condition extends AnyCondition>(
  conditions: readonly Condition[] | undefined,
  next: NoInfer<Condition>,
  now: number,
): readonly Condition[] {
  const all = conditions ?? []
  const old = conditionOf(all, next.type)
  const lastTransitionTime = old?.status === next.status ? old.lastTransitionTime : timeText(now)
  const timed = { ...next, lastTransitionTime }
  return old === undefined ? [...all, timed] : all.map((one) => (one === old ? timed : one))
}

/** The list without the condition of a type. */
export function withoutCondition<Condition extends AnyCondition>(
  conditions: readonly Condition[] | undefined,
  type: string,
): readonly Condition[] {
  return (conditions ?? []).filter((condition) => condition.type !== type)
}
