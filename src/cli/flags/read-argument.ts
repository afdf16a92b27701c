import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../base/index.ts'

/** Formats an ID as 16 hexadecimal digits. */
export function showId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0')
}

/** Parses a directory argument. A leading dash means that the value was omitted before a flag. */
export function directory(text: string): string {
  if (text === '' || text.startsWith('-')) {
    throw new InvalidArgumentError('want a directory, such as ./data')
  }
  return text
}

/** Parses a duration argument into milliseconds. */
export function duration(text: string): number {
  const value = parseDuration(text)
  if (value === undefined) throw new InvalidArgumentError('want a duration such as 30s')
  return value
}

/** Parses the URL of an API server. */
export function httpsUrl(text: string): string {
  if (text.startsWith('https://') && URL.canParse(text)) return text
  throw new InvalidArgumentError('Expected a URL such as https://192.0.2.1:6443')
}
