import type { JsonValue } from '../../proto/index.ts'
import { pathText } from './canonical.ts'

const WARNINGS_MAX = 10

/** Warns about numbers that may have lost precision: JavaScript integers have 53 bits. */
export function precisionWarnings(whole: JsonValue): readonly string[] {
  const found: string[] = []
  const path: (string | number)[] = []
  const visit = (value: JsonValue): void => {
    // The protobuf reader clamps larger integers to the largest safe one.
    if (typeof value === 'number' && Math.abs(value) >= Number.MAX_SAFE_INTEGER) {
      found.push(`${pathText(path)}: stored as ${value}: numbers of 2^53 or more lose precision`)
    }
    if (typeof value !== 'object' || value === null) return
    for (const [step, inner] of Object.entries(value)) {
      path.push(Array.isArray(value) ? Number(step) : step)
      if (found.length < WARNINGS_MAX) visit(inner)
      path.pop()
    }
  }
  visit(whole)
  return found
}
