import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../base/index.ts'
import { parseFeatureGates, type FeatureGates } from './feature-gates.ts'

/** How a flag's text becomes a value. */
export type FlagKind =
  'text' | 'bool' | 'count' | 'integer' | 'duration' | 'urls' | 'list' | 'gates'

export type FlagValue = string | number | boolean | readonly string[] | FeatureGates

/** Parses the value of `--name`. Throws an InvalidArgumentError that names the expected form. */
export function parseFlagValue(name: string, kind: FlagKind, text: string): FlagValue {
  const bad = (wanted: string): InvalidArgumentError =>
    new InvalidArgumentError(`invalid value ${JSON.stringify(text)} for --${name}: ${wanted}`)
  switch (kind) {
    case 'text':
      return text
    case 'bool':
      if (/^(1|t|true)$/i.test(text)) return true
      if (/^(0|f|false)$/i.test(text)) return false
      throw bad('want true or false')
    case 'count':
    case 'integer': {
      const value = /^[+-]?\d+$/.test(text) ? Number(text) : NaN
      if (!Number.isSafeInteger(value)) throw bad('want a whole number')
      if (kind === 'count' && value < 0) throw bad('want a number of 0 or more')
      return value
    }
    case 'duration': {
      const value = parseDuration(text)
      if (value === undefined) throw bad('want a duration such as 300ms, 5s or 1h30m')
      return value
    }
    case 'urls': {
      const urls = splitList(text)
      if (!urls.every(isUrl)) throw bad('want URLs such as http://127.0.0.1:2379')
      return urls
    }
    case 'list':
      return splitList(text)
    case 'gates':
      return parseFeatureGates(text)
  }
}

function splitList(text: string): readonly string[] {
  return [...new Set(text.split(',').map((part) => part.trim()))].filter((part) => part !== '')
}

function isUrl(text: string): boolean {
  if (/^unixs?:/.test(text)) return true
  if (!URL.canParse(text)) return false
  const url = new URL(text)
  // etcd requires a port and no path in every URL that it listens on or advertises.
  const hasPort = /:\d+$/.test(url.host) || /:\d+\/?$/.test(text)
  return /^https?:$/.test(url.protocol) && hasPort && /^\/?$/.test(url.pathname)
}
