import { parseDuration } from '../duration.ts'
import { UsageError } from '../error.ts'
import { parseTime } from './timestamp.ts'

/** A point in the past, as a user names it. A `time` is in Unix milliseconds. */
export type PastTimeSelector =
  | { readonly type: 'ago'; readonly milliseconds: number }
  | { readonly type: 'time'; readonly time: number }
  | { readonly type: 'revision'; readonly revision: number }

/**
 * Reads a duration such as `10m`, an RFC 3339 time, or a revision. Throws `UsageError`, whose text
 * calls the input `name`.
 */
export function parseWhen(given: string, name = '--to'): PastTimeSelector {
  const text = given.trim()
  if (/^[1-9]\d{0,14}$/.test(text)) return { type: 'revision', revision: Number(text) }
  const inHours = text.replace(/^[\d.]+d/, (days) => `${Number(days.slice(0, -1)) * 24}h`)
  const milliseconds = parseDuration(inHours) ?? 0
  if (milliseconds > 0) return { type: 'ago', milliseconds }
  const stamp = strictSpelling(text)
  const time = parseTime(stamp)
  if (time !== undefined) {
    return { type: 'time', time: (time.seconds * 1e6 + Math.floor(time.nanos / 1000)) / 1000 }
  }
  const forms = 'a duration (10m, 1d), a time (2026-01-02T15:04:05Z) or a revision'
  throw new UsageError(`${name} must be ${forms}, not "${text}"${mistakeIn(stamp)}`)
}

/** `date` and psql write spaces, and name or shorten the zone. People leave out the seconds. */
function strictSpelling(text: string): string {
  return text
    .toUpperCase()
    .replace(/^([\d-]{10})[ T](\d\d:\d\d)(:\d\d)?/, (_, day, time, seconds = ':00') => {
      return `${day}T${time}${seconds}`
    })
    .replace(/ ?(UTC|GMT)$/, 'Z')
    .replace(/(T[\d:.,]+) ?([+-]\d\d):?(\d\d)?$/, (_, time, hours, minutes = '00') => {
      return `${time}${hours}:${minutes}`
    })
}

function mistakeIn(stamp: string): string {
  if (/^\d\d?:\d\d/.test(stamp)) return '; add its date and its zone'
  const [, day] = /^(\d{4}-\d\d-\d\d)/.exec(stamp) ?? []
  if (day === undefined) return ''
  if (!parseTime(`${day}T00:00:00Z`)) return '; there is no such month or day'
  if (stamp === day) return '; add its time of day and its zone'
  // An abbreviation such as CST names several zones.
  const isLocal = parseTime(`${stamp.replace(/ ?[A-Z]{2,5}$/, '')}Z`)
  return isLocal ? '; add its zone, such as Z or +01:00' : '; there is no such time of day'
}
