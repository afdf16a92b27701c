import { errorText, parseWhen, type PastTimeSelector } from '../../base/index.ts'
import { wrongType } from '../checks.ts'

/**
 * A point in the past. A number is a revision. A string is a duration before now such as `10m`, an
 * RFC 3339 time, or a revision.
 */
export type PastTime = string | number | Date

/** A revision, and a time in Unix milliseconds at which the store had it, if that is known. */
export interface HistoryPoint {
  readonly revision: number
  readonly time: number | undefined
}

/** Throws TypeError. */
export function selectorOf(when: PastTime): PastTimeSelector {
  if (!(when instanceof Date) && typeof when !== 'string' && typeof when !== 'number') {
    throw wrongType('a time', 'a string, a revision or a Date', when)
  }
  try {
    return parseWhen(when instanceof Date ? when.toISOString() : String(when), 'a time')
  } catch (cause) {
    throw new TypeError(errorText(cause), { cause })
  }
}

/** A point for people. Its time is exact, so that it names the same revision when it is typed. */
export function pointText({ revision, time }: HistoryPoint): string {
  if (time === undefined) return `revision ${revision}`
  return `${new Date(time).toISOString()} (revision ${revision})`
}
