import type { JsonValue } from '../../proto/index.ts'
import { pathText } from './canonical.ts'

const TOLD_MAX = 10

/** Warnings of numbers that may not be those that were sent: ours have 53 bits. */
export function roundedNumbers(whole: JsonValue): readonly string[] {
  const found: string[] = []
  const path: (string | number)[] = []
  const visit = (value: JsonValue): void => {
    // The largest safe one is what all larger ones in protobuf are read as.
    if (typeof value === 'number' && Math.abs(value) >= Number.MAX_SAFE_INTEGER) {
      found.push(`${pathText(path)}: kept as ${value}: numbers from 2^53 on are not exact here`)
    }
    if (typeof value !== 'object' || value === null) return
    for (const [step, inner] of Object.entries(value)) {
      path.push(Array.isArray(value) ? Number(step) : step)
      if (found.length < TOLD_MAX) visit(inner)
      path.pop()
    }
  }
  visit(whole)
  return found
}
