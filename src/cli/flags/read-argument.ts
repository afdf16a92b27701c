import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../base/index.ts'

/** An id as text, always of the same length. */
export function showId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}

/** A path; one that looks like a flag is a value that was left out. */
export function directory(text: string): string {
  if (text === '' || text.startsWith('-')) {
    throw new InvalidArgumentError('want a directory, such as ./data')
  }
  return text
}

/** Milliseconds. */
export function duration(text: string): number {
  const value = parseDuration(text)
  if (value === undefined) throw new InvalidArgumentError('want a duration such as 30s')
  return value
}
