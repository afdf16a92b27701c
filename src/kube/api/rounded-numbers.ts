import type { JsonValue } from '../../proto/index.ts'
import { pathText } from './canonical.ts'
import { isObject } from './json.ts'

const WARNINGS_MAX = 10

/** Warns about numbers that may have lost precision: JavaScript integers have 53 bits. */
export function precisionWarnings(whole: JsonValue): readonly string[] {
  const found: string[] = []
  const visit = (value: JsonValue, path: readonly (string | number)[]): void => {
    if (typeof value === 'number') {
      found.push(`${pathText(path)}: stored as ${value}: numbers of 2^53 or more lose precision`)
    }
    for (const [step, inner] of Object.entries(value ?? {}) as [string, JsonValue][]) {
      if (found.length === WARNINGS_MAX || !hasLargeNumber(inner)) continue
      visit(inner, [...path, Array.isArray(value) ? Number(step) : step])
    }
  }
  if (hasLargeNumber(whole)) visit(whole, [])
  return found
}

function hasLargeNumber(value: JsonValue | undefined): boolean {
  // The protobuf reader clamps larger integers to the largest safe one.
  if (typeof value === 'number') return Math.abs(value) >= Number.MAX_SAFE_INTEGER
  if (Array.isArray(value)) return value.some(hasLargeNumber)
  if (!isObject(value)) return false
  // `fieldsV1` is large, and has only names.
  for (const name in value) if (name !== 'fieldsV1' && hasLargeNumber(value[name])) return true
  return false
}
