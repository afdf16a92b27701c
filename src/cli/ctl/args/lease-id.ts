import { badArguments } from '../ctl-error.ts'
import { parseWhole } from './go-number.ts'

/** Parses a hexadecimal lease ID. `what` prefixes the error message. */
export function readLease(given: string, what: string): bigint {
  return readHex(given, what, 'ParseInt')
}

/** Parses a hexadecimal member ID. */
export function readMember(given: string, what = 'bad member ID arg'): bigint {
  return readHex(given, what, 'ParseUint')
}

function readHex(given: string, what: string, parser: 'ParseInt' | 'ParseUint'): bigint {
  const id = parseWhole(given, 16, parser)
  if (typeof id !== 'string') return id
  throw badArguments(what === '' ? id : `${what} (${id}), expecting ID in Hex`)
}
