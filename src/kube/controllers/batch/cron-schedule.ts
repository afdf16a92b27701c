import { Cron } from 'croner'
import { parseNanoseconds } from '../../../base/index.ts'
import { offsetChangeIn, type TimeZoneOffset } from './time-zone.ts'

/** The first run after a time, both in Unix milliseconds. Infinity if there is none. */
export type CronSchedule = (after: number) => number

const FIELD_RANGES = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const

/** Parses a schedule, or throws. The runs of `@every` are counted from `start`. */
export function parseSchedule(text: string, zone: TimeZoneOffset, start: number): CronSchedule {
  if (text.startsWith('@every ')) return every(text.slice('@every '.length), start)
  const pattern = text.startsWith('@') ? text : cronerPattern(text)
  // The library only finds times on a wall clock. It would shift a run that daylight saving time
  // skips and drop one that it repeats, whereas Kubernetes skips the first and repeats the second.
  const cron = new Cron(pattern, { utcOffset: 0 })
  return (after) => {
    for (let from = after, offset = zone(after); ;) {
      const wall = cron.nextRun(new Date(from + offset))
      if (wall === null) return Infinity
      const run = wall.getTime() - offset
      const change = offsetChangeIn(zone, from + 1000, run, offset)
      if (change === undefined) return run
      from = change - 1000
      offset = zone(change)
    }
  }
}

/** The last run in `(after, now]`. It bisects, so that years of missed runs take no longer. */
export function lastRunIn(next: CronSchedule, after: number, now: number): number | undefined {
  let run = next(after)
  if (run > now) return undefined
  for (let end = now; next(run) <= now;) {
    const middle = Math.floor((run + end) / 2)
    const later = next(middle)
    if (later <= now) run = later
    else end = middle
  }
  return run
}

/** Kubernetes cuts the period to whole seconds, and at least one. */
function every(duration: string, start: number): CronSchedule {
  const nanos = parseNanoseconds(duration)
  if (nanos === undefined) throw new Error(`failed to parse duration @every ${duration}`)
  const period = Math.max(1, Number(nanos / 1_000_000_000n)) * 1000
  return (after) => start + Math.max(1, Math.floor((after - start) / period) + 1) * period
}

/** Rewrites what Kubernetes accepts and the library refuses or reads otherwise. */
function cronerPattern(text: string): string {
  const fields = text.trim().split(/\s+/)
  if (fields.length !== FIELD_RANGES.length) {
    throw new Error(`expected exactly 5 fields, found ${fields.length}: [${fields.join(' ')}]`)
  }
  return FIELD_RANGES.map(([least, most], at) => {
    const plain = (fields[at] ?? '').replaceAll('+', '').replaceAll(/sun/gi, '0')
    const ranges = (plain.match(/[^,]+/g) ?? []).map((range) => cronerRange(range, least, most))
    return ranges.includes('*') ? '*' : ranges.join(',')
  }).join(' ')
}

function cronerRange(range: string, least: number, most: number): string {
  const [span = '', step] = range.split('/')
  const isAny = /^[*?]/.test(span)
  if (isAny && Number(step ?? 1) === 1) return '*'
  if (step === undefined) return span
  const [first = '', last = most] = isAny ? [`${least}`] : span.split('-')
  return Number(step) > most - least ? first : `${first}-${last}/${step}`
}
