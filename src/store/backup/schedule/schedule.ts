import { Cron } from 'croner'
import { errorText, parseDuration } from '../../../base/index.ts'

const SECOND_MS = 1000
const DAY_MS = 24 * 60 * 60 * 1000
/** Four years have every length of month. */
const CALENDAR_MS = 1461 * DAY_MS

/** When backups are due. Times are Unix milliseconds. */
export interface BackupSchedule {
  /** When the backup is due that follows one taken at `last`. */
  next(last: number): number
  /** The longest time between two backups. */
  readonly longestGapMs: number
}

/** Parses an interval such as `6h`, or a cron expression in UTC. Throws with what it wants. */
export function parseSchedule(text: string, now: number): BackupSchedule {
  const intervalMs = parseDuration(text)
  if (intervalMs === undefined) return cronSchedule(text.trim(), now)
  if (intervalMs < SECOND_MS) throw new Error('want an interval of at least 1s')
  return { next: (last) => last + intervalMs, longestGapMs: intervalMs }
}

function cronSchedule(text: string, now: number): BackupSchedule {
  // The library would also read a date, and fields for seconds and years.
  if (!/^(@[a-z]+|[^\s:]+(\s+[^\s:]+){4})$/.test(text)) {
    throw new Error('want an interval such as 6h, or a cron expression such as "0 3 * * *"')
  }
  let next: BackupSchedule['next']
  let longestGapMs: number
  try {
    const cron = new Cron(text, { utcOffset: 0 })
    next = (last) => cron.nextRun(new Date(last))?.getTime() ?? Infinity
    longestGapMs = longestGap(next, now)
  } catch (cause) {
    throw new Error(errorText(cause).replace(/^CronPattern: /, ''), { cause })
  }
  if (longestGapMs === Infinity) throw new Error('the cron expression matches no date')
  return { next, longestGapMs }
}

/** All days that have runs have them at the same times, so only one day is walked run by run. */
function longestGap(next: BackupSchedule['next'], now: number): number {
  const dayOf = (time: number): number => time - (time % DAY_MS)
  const first = next(dayOf(now) - SECOND_MS)
  if (first === Infinity) return Infinity
  let longest = 0
  let last = first
  for (let run = next(last); run < dayOf(first) + DAY_MS; run = next(last)) {
    longest = Math.max(longest, run - last)
    last = run
  }
  const lastOfDay = last % DAY_MS
  while (last < first + CALENDAR_MS) {
    const run = next(last)
    if (run === Infinity) return Infinity
    longest = Math.max(longest, run - last)
    last = dayOf(run) + lastOfDay
  }
  return longest
}
