/** The spellings that Go reads, which have no leap second. */
const TEXT =
  /^(\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d)(?:[.,](\d+))?(?:Z|([+-])([01]\d|2[0-4]):([0-5]\d|60))$/

/** A Unix time in seconds and nanoseconds. */
export interface UnixTimestamp {
  readonly seconds: number
  readonly nanos: number
}

/** A time, and the offset from UTC with which it was written. */
export interface ParsedTime extends UnixTimestamp {
  readonly offsetMinutes: number
}

/** Parses an RFC 3339 timestamp with any offset. Undefined if invalid. */
export function parseTime(text: string): ParsedTime | undefined {
  const [, local = '', fraction = '', sign, hours = 0, minutes = 0] = TEXT.exec(text) ?? []
  const milliseconds = Date.parse(`${local}Z`)
  // `Date.parse` rolls 30 February over into March.
  if (Number.isNaN(milliseconds) || !new Date(milliseconds).toISOString().startsWith(local)) {
    return undefined
  }
  const offsetMinutes = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes))
  return {
    seconds: milliseconds / 1000 - offsetMinutes * 60,
    nanos: Number(fraction.padEnd(9, '0').slice(0, 9)),
    offsetMinutes,
  }
}
