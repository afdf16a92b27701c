import type { JsonValue } from '../../proto/index.ts'
import { textOf } from './json.ts'

/**
 * A Kubernetes resource quantity: `1500m`, `2Gi`, `1e3`. It has one canonical text, so replacing
 * `0.5` by `500m` is not a change.
 */
export interface Quantity {
  /** The value in billionths. Finer values are rounded away from zero. */
  readonly nano: bigint
  readonly form: 'decimal' | 'binary' | 'exponent'
}

const DECIMAL = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
/** One, in billionths. */
export const NANO = 1_000_000_000n
/** As in Go, a suffix without digits means zero. */
const TEXT = /^(?=.)([+-]?)(\d*\.?\d*)(?:([eE][+-]?\d{1,4})|([numkMGTPE]|[KMGTPE]i)?)$/

/** A cluster uses few different quantities, and one write reads each of its own several times. */
const parsed = new Map<string, Quantity>()
const PARSED_MAX = 500
const PARSED_CHARS_MAX = 12

/** Parses a quantity. Undefined if invalid. */
export function parseQuantity(text: string): Quantity | undefined {
  const known = parsed.get(text)
  if (known !== undefined) return known
  const quantity = parse(text)
  if (parsed.size === PARSED_MAX) parsed.clear()
  if (quantity !== undefined && text.length <= PARSED_CHARS_MAX) parsed.set(text, quantity)
  return quantity
}

function parse(text: string): Quantity | undefined {
  const [, sign, digits = '', exponent, suffix = ''] = TEXT.exec(text) ?? []
  if (sign === undefined) return undefined
  const [whole = '', fraction = ''] = digits.split('.')
  const unsigned = BigInt(`${whole}${fraction}`)
  const mantissa = sign === '-' ? -unsigned : unsigned
  if (suffix.endsWith('i')) {
    const factor = 1024n ** BigInt(BINARY.indexOf(suffix))
    return { nano: scaled(mantissa * factor, 9 - fraction.length), form: 'binary' }
  }
  const power = exponent === undefined ? 3 * DECIMAL.indexOf(suffix) - 9 : Number(exponent.slice(1))
  const form = exponent === undefined ? 'decimal' : 'exponent'
  return { nano: scaled(mantissa, 9 + power - fraction.length), form }
}

/** A field's quantity in billionths; 0 if it is not a quantity. */
export function nanoOf(value: JsonValue): bigint {
  return parseQuantity(textOf(value))?.nano ?? 0n
}

/** The largest number that is an int64. */
const AMOUNT_MAX = 2 ** 63 - 1024

/** A part of a quantity as a number to calculate with. That of `1e999` would be infinite. */
export function boundedNumber(amount: bigint): number {
  return Math.max(-AMOUNT_MAX, Math.min(Number(amount), AMOUNT_MAX))
}

/** A field's quantity, rounded away from zero to thousandths. */
export function inThousandths(value: JsonValue): JsonValue {
  const quantity = parseQuantity(textOf(value))
  return quantity
    ? formatQuantity({ ...quantity, nano: scaled(scaled(quantity.nano, -6), 6) })
    : value
}

/** The canonical text: no fraction, and the largest unit that needs none. */
export function formatQuantity({ nano, form }: Quantity): string {
  if (nano === 0n) return '0'
  // Binary suffixes apply only to integers of at least 1024.
  const isWhole = nano % NANO === 0n
  const whole = nano / NANO
  if (form === 'binary' && isWhole && (whole <= -1024n || whole >= 1024n)) return binaryText(whole)
  let unit = 0
  let rest = nano
  const unitMax = form === 'exponent' ? Infinity : DECIMAL.length - 1
  while (rest % 1000n === 0n && unit < unitMax) {
    rest /= 1000n
    unit++
  }
  if (form !== 'exponent') return `${rest}${DECIMAL[unit] ?? ''}`
  return unit === 3 ? `${rest}` : `${rest}e${3 * unit - 9}`
}

function binaryText(whole: bigint): string {
  let unit = 0
  let rest = whole
  while (rest % 1024n === 0n && unit < BINARY.length - 1) {
    rest /= 1024n
    unit++
  }
  return `${rest}${BINARY[unit] ?? ''}`
}

/** `value * 10^power`, rounded away from zero. */
function scaled(value: bigint, power: number): bigint {
  if (power >= 0) return value * 10n ** BigInt(power)
  const divisor = 10n ** BigInt(-power)
  const rest = value % divisor
  if (rest === 0n) return value / divisor
  return value / divisor + (value > 0n ? 1n : -1n)
}
