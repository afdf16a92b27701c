// `JSON.parse` and `JSON.stringify` for objects, without rounding their integers. Both run natively
// first, and take a slower way only for the rare text with a wide integer. The console's page
// loads this file too.
import type { JsonValue } from '../../../proto/index.ts'
import { floatOf, integerOf, isWide, roundingCount } from './wide-integer.ts'

/** A number beyond 2^53 has sixteen digits or an exponent. A string may match too. */
const MAYBE_LARGE = /\d(?:\d{15}|[eE]\+?\d+\s*(?:[,}\]]|$))/
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[-+.\deE]*/g
/** The first of the numbers that stand in for large ones. From here on every second one exists. */
const STAND_IN = 2 ** 53
/** Longer digit strings cannot be 64-bit integers, and are slow to convert to bigint. */
const INTEGER = /^-?\d{1,19}$/

/** Throws `SyntaxError`, or `RangeError` for a number that would be infinite. */
export function parseExact(text: string): JsonValue {
  const value = JSON.parse(text) as JsonValue
  if (!MAYBE_LARGE.test(text)) return value
  const large: number[] = []
  const marked = text.replace(STRING_OR_NUMBER, (token) => {
    const isSmall = token.startsWith('"') || Math.abs(Number(token)) <= Number.MAX_SAFE_INTEGER
    return isSmall ? token : String(STAND_IN + 2 * (large.push(largeNumber(token)) - 1))
  })
  if (large.length === 0) return value
  return JSON.parse(marked, (_, inner: unknown) => {
    return typeof inner === 'number' && inner >= STAND_IN ? large[(inner - STAND_IN) / 2] : inner
  }) as JsonValue
}

function largeNumber(token: string): number {
  if (INTEGER.test(token)) return integerOf(BigInt(token))
  if (Number.isFinite(Number(token))) return floatOf(Number(token))
  const shown = token.slice(0, 32)
  throw new RangeError(`json: cannot unmarshal number ${shown} into Go value of type float64`)
}

/** The JSON of a value, on one line or with `indent` spaces for each level. */
export function exactText(value: unknown, indent = 0): string {
  const before = roundingCount()
  const text = JSON.stringify(value, null, indent)
  if (roundingCount() === before) return text
  return written(value, indent === 0 ? '' : '\n', ' '.repeat(indent))
}

function written(value: unknown, margin: string, step: string): string {
  if (isWide(value)) return String(value)
  if (typeof value !== 'object' || value === null || value instanceof Date) {
    return JSON.stringify(value ?? null)
  }
  const inner = margin + step
  const enclosed = (open: string, parts: readonly string[], close: string): string =>
    parts.length === 0 ? open + close : open + inner + parts.join(`,${inner}`) + margin + close
  if (Array.isArray(value)) {
    return enclosed(
      '[',
      value.map((item) => written(item, inner, step)),
      ']',
    )
  }
  const colon = step === '' ? ':' : ': '
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .map(([name, field]) => JSON.stringify(name) + colon + written(field, inner, step))
  return enclosed('{', fields, '}')
}

/** A value from a YAML reader that gives bigints, with its large numbers as objects hold them. */
export function fromBigints(value: unknown): JsonValue {
  if (typeof value === 'bigint') return integerOf(value)
  if (typeof value === 'number') return floatOf(value)
  if (Array.isArray(value)) return value.map(fromBigints)
  if (typeof value !== 'object' || value === null) return value as JsonValue
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, fromBigints(one)]))
}
