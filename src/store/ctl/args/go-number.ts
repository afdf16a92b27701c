// Parses 64-bit integers as Go's strconv does, with the same error messages.

import { quote } from '../output/go-text.ts'

/** With base 0 the prefix decides (`0x1f`, `0b11`, `0o17`, `017`), and `1_000` is allowed. */
type GoIntegerBase = 0 | 10 | 16

/** `ParseInt` takes a sign, `ParseUint` none. */
type GoIntegerParserName = 'ParseInt' | 'ParseUint'

const DIGITS: Readonly<Record<GoIntegerBase, RegExp>> = {
  0: /^(?:0x(?:_?[\da-f])+|0b(?:_?[01])+|0o?(?:_?[0-7])+|0|[1-9](?:_?\d)*)$/i,
  10: /^\d+$/,
  16: /^[\da-f]+$/i,
}

/** Returns the integer, or Go's error message as a string. */
export function parseWhole(
  given: string,
  base: GoIntegerBase,
  parser: GoIntegerParserName = 'ParseInt',
): bigint | string {
  const [, sign = '', digits = ''] = /^([+-]?)(.*)$/s.exec(given) ?? []
  const refuse = (why: string): string => `strconv.${parser}: parsing ${quote(given)}: ${why}`
  const signed = parser === 'ParseInt'
  if ((sign !== '' && !signed) || !DIGITS[base].test(digits)) return refuse('invalid syntax')
  const value = BigInt(toLiteral(digits, base))
  const end = 1n << (signed ? 63n : 64n)
  if (value >= (sign === '-' ? end + 1n : end)) return refuse('value out of range')
  return sign === '-' ? -value : value
}

/**
 * Like {@link parseWhole}, for revisions, limits and times. Values beyond 2^53 are clamped to the
 * safe integer range.
 */
export function parseCount(
  given: string,
  base: 0 | 10,
  parser?: GoIntegerParserName,
): number | string {
  const value = parseWhole(given, base, parser)
  if (typeof value === 'string') return value
  const most = Number.MAX_SAFE_INTEGER
  return Math.min(Math.max(Number(value), -most), most)
}

function toLiteral(digits: string, base: GoIntegerBase): string {
  if (base !== 0) return base === 16 ? `0x${digits}` : digits
  return digits.replaceAll('_', '').replace(/^0(?=\d)/, '0o')
}
