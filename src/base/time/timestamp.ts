import { unlessThrown } from '../error.ts'

/** The one spelling that Go reads, which has no leap second. */
const TEXT = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/

/** A Unix time in seconds and nanoseconds. */
export interface UnixTimestamp {
  readonly seconds: number
  readonly nanos: number
}

/** Parses an RFC 3339 timestamp with any offset. Undefined if invalid. */
export function parseTime(text: string): UnixTimestamp | undefined {
  const [, whole, fraction = '', zone] = TEXT.exec(text) ?? []
  if (whole === undefined) return undefined
  const instant = unlessThrown(() => Temporal.Instant.from(`${whole}${zone}`))
  if (instant === undefined) return undefined
  return {
    seconds: instant.epochMilliseconds / 1000,
    nanos: Number(fraction.padEnd(9, '0').slice(0, 9)),
  }
}
