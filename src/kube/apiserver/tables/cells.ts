import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, objectsOf, textOf } from '../../api/json.ts'
import { ageText } from '../../../base/time/age-text.ts'

/** A cell's text that depends on the time. It keeps no object alive, so it can be cached. */
export type TimeDependentCell = (now: number) => string

/** Computes a column's value for an object. */
export type TableCellGetter = (object: JsonObject) => JsonValue | TimeDependentCell

const NONE = '<none>'

/** The age of a timestamp between two texts: `5d`, `3h2m`, `47s`. */
export function ageOf(
  time: JsonValue | undefined,
  before = '',
  after = '',
): string | TimeDependentCell {
  const since = typeof time === 'string' ? Date.parse(time) : Number.NaN
  if (Number.isNaN(since)) return `${before}<unknown>${after}`
  return (now) => before + ageText(now - since) + after
}

/** How far a time is from now: `in 5m`, `3h ago`. */
export function distanceOf(time: string): TimeDependentCell {
  const end = Date.parse(time)
  return (now) => (end > now ? `in ${ageText(end - now)}` : `${ageText(now - end)} ago`)
}

/** The steps of the paths that columns name, which are all constants. */
const knownSteps = new Map<string, readonly string[]>()

/** The value at a dotted path. */
export function at(object: JsonObject, path: string): JsonValue | undefined {
  const steps = knownSteps.getOrInsertComputed(path, () => path.split('.'))
  let value: JsonValue | undefined = object
  for (const step of steps) value = isObject(value) ? value[step] : undefined
  return value
}

/** The list at a path; empty where there is none. */
export function listAt(object: JsonObject, path: string): readonly JsonValue[] {
  const value = at(object, path)
  return Array.isArray(value) ? value : []
}

/** The objects of the list at a path. */
export function objectsAt(object: JsonObject, path: string): readonly JsonObject[] {
  return objectsOf(at(object, path))
}

export function text(path: string, none = ''): TableCellGetter {
  return (object) => textOf(at(object, path)) || none
}

/** A cell with the raw value at a path, or `none` if it is unset. */
export function flag(path: string, none = false): TableCellGetter {
  return (object) => at(object, path) ?? none
}

export function age(path: string, none = '<unknown>'): TableCellGetter {
  return (object) => (textOf(at(object, path)) === '' ? none : ageOf(at(object, path)))
}

/** A cell with the total number of items or keys at the paths. */
export function size(...paths: readonly string[]): TableCellGetter {
  return (object) => {
    const sizes = paths.map((path) => {
      const value = at(object, path)
      return isObject(value) ? Object.keys(value).length : listAt(object, path).length
    })
    return sizes.reduce((sum, one) => sum + one, 0)
  }
}

/** `a=b,c=d`. */
export function labels(path: string): TableCellGetter {
  return (object) => {
    const value = at(object, path)
    const pairs = Object.entries(isObject(value) ? value : {})
    return pairs.map(([key, one]) => `${key}=${textOf(one)}`).join() || NONE
  }
}

/** Joins the first `most` items and appends the count of the rest. */
export function someOf(items: readonly string[], most: number, none: string, joint = ','): string {
  if (items.length === 0) return none
  const shown = items.slice(0, most).join(joint)
  return items.length > most ? `${shown} + ${items.length - most} more...` : shown
}

/** Whether a condition of that type is true. */
export function isTrue(object: JsonObject, type: string): boolean {
  const found = objectsAt(object, 'status.conditions').find((one) => one['type'] === type)
  return found?.['status'] === 'True'
}
