import { badArguments } from '../ctl-error.ts'
import { parseWhole } from './go-number.ts'

/** Parses a hexadecimal lease ID. `what` prefixes the error message. */
export function readLease(given: string, what: string): bigint {
  return readHex(given, what, 'ParseInt', 'keelson lease list shows the IDs.')
}

/** Parses a hexadecimal member ID. */
export function readMember(given: string, what = 'bad member ID arg'): bigint {
  return readHex(given, what, 'ParseUint', 'keelson member list shows the ID of each name.')
}

function readHex(
  given: string,
  what: string,
  parser: 'ParseInt' | 'ParseUint',
  listHint: string,
): bigint {
  const id = parseWhole(given, 16, parser)
  if (typeof id !== 'string') return id
  const text = what === '' ? id : `${what} (${id}), expecting ID in Hex`
  throw badArguments(text, baseHint(given, parser) ?? listHint)
}

/** The right spelling of an ID that was given in decimal, or with a prefix. */
function baseHint(given: string, parser: 'ParseInt' | 'ParseUint'): string | undefined {
  const isPrefixed = /^0x/i.test(given)
  const id = parseWhole(given, isPrefixed ? 0 : 10, parser)
  if (typeof id === 'string') return undefined
  const hex = id.toString(16)
  if (isPrefixed) return `Write the ID without 0x: ${hex}`
  return `That ID looks decimal, as in JSON output. In hexadecimal it is ${hex}`
}
