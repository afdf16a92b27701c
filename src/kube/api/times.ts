const TEXT = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/

/** Seconds since 1970 and the nanoseconds beyond them. */
export interface Instant {
  readonly seconds: number
  readonly nanos: number
}

/** Reads RFC 3339 in any zone; undefined when the text is none. */
export function parseTime(text: string): Instant | undefined {
  const parts = TEXT.exec(text)
  if (parts === null) return undefined
  const fraction = parts[7] ?? ''
  const milliseconds = Date.parse(fraction === '' ? text : text.replace(`.${fraction}`, ''))
  if (Number.isNaN(milliseconds)) return undefined
  return { seconds: milliseconds / 1000, nanos: Number(fraction.padEnd(9, '0').slice(0, 9)) }
}

/** The time of a clock, in milliseconds since 1970, as objects have it: in whole seconds. */
export function timeText(milliseconds: number): string {
  return formatTime({ seconds: milliseconds / 1000, nanos: 0 }, 0)
}

/** The same to the microsecond, as leases have it. */
export function microTimeText(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace('Z', '000Z')
}

/** RFC 3339 in UTC with so many digits of a second: none in `Time`, 6 in `MicroTime`. */
export function formatTime({ seconds, nanos }: Instant, digits: 0 | 6): string {
  const text = new Date(seconds * 1000).toISOString().slice(0, 19)
  return digits === 0 ? `${text}Z` : `${text}.${nanos.toString().padStart(9, '0').slice(0, 6)}Z`
}
