import { CelDuration, CelTimestamp } from '../run/values.ts'
import { parseNanoseconds, parseTime } from '../../../../base/index.ts'

/** Nanoseconds in each unit. */
export const MILLISECOND = 1_000_000n
export const SECOND = 1000n * MILLISECOND
export const MINUTE = 60n * SECOND
export const HOUR = 60n * MINUTE

/** Reads Go's duration syntax, such as `1h30.5s`. Returns undefined if invalid or too long. */
export function parseCelDuration(text: string): CelDuration | undefined {
  const nanos = parseNanoseconds(text)
  return nanos === undefined ? undefined : new CelDuration(nanos)
}

/** Reads RFC 3339. Returns undefined if invalid, and throws outside the years 1 to 9999. */
export function parseTimestamp(text: string): CelTimestamp | undefined {
  const time = parseTime(text)
  return (
    time && new CelTimestamp(BigInt(time.seconds) * SECOND + BigInt(time.nanos), time.offsetMinutes)
  )
}

/** Divides and rounds down, also before 1970. */
export function floorDivide(nanos: bigint, unit: bigint): bigint {
  return nanos / unit - (nanos % unit < 0n ? 1n : 0n)
}

function fractionText(nanos: bigint): string {
  return `.${String(nanos).padStart(9, '0')}`.replace(/\.?0*$/, '')
}

/** A duration in seconds, such as `90.5s`. */
export function durationText({ nanos }: CelDuration): string {
  const size = nanos < 0n ? -nanos : nanos
  return `${nanos < 0n ? '-' : ''}${size / SECOND}${fractionText(size % SECOND)}s`
}

/** A timestamp in RFC 3339, in the zone that it was written in. */
export function timestampText({ nanos, offset }: CelTimestamp): string {
  const seconds = floorDivide(nanos, SECOND)
  const local = new Date((Number(seconds) + offset * 60) * 1000).toISOString().slice(0, 19)
  const clock = new Date(Math.abs(offset) * 60_000).toISOString().slice(11, 16)
  const zone = offset === 0 ? 'Z' : `${offset < 0 ? '-' : '+'}${clock}`
  return `${local}${fractionText(nanos - seconds * SECOND)}${zone}`
}
