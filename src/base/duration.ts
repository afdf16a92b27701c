const UNIT_NANOS = new Map([
  ['ns', 1n],
  ['us', 1000n],
  ['µs', 1000n],
  ['μs', 1000n],
  ['ms', 1_000_000n],
  ['s', 1_000_000_000n],
  ['m', 60_000_000_000n],
  ['h', 3_600_000_000_000n],
])

/** Go's text of a duration (`300ms`, `-1h30.5s`) in nanoseconds. Undefined if Go refuses it. */
export function parseNanoseconds(text: string): bigint | undefined {
  const body = text.replace(/^[+-]/, '')
  if (body === '0') return 0n
  const part = /(?=\.?\d)(\d*)(?:\.(\d*))?([^\d.]+)/y
  let nanos = 0n
  do {
    const [, whole = '', fraction = '', name = ''] = part.exec(body) ?? []
    const unit = UNIT_NANOS.get(name)
    if (unit === undefined || Number(whole) > 2 ** 63) return undefined
    const digits = fraction.slice(0, 18)
    nanos += BigInt(whole) * unit + (BigInt(digits) * unit) / 10n ** BigInt(digits.length)
  } while (part.lastIndex < body.length)
  if (text.startsWith('-')) nanos = -nanos
  return BigInt.asIntN(64, nanos) === nanos ? nanos : undefined
}

/** The same in milliseconds, for a length of time. Undefined for a negative one too. */
export function parseDuration(text: string): number | undefined {
  const nanos = parseNanoseconds(text)
  return nanos === undefined || nanos < 0n ? undefined : Number(nanos) / 1e6
}

/** Milliseconds as Go prints a duration: `1.5ms`, `2m0.25s`. */
export function durationText(milliseconds: number): string {
  const nanoseconds = Math.round(milliseconds * 1e6)
  if (nanoseconds === 0) return '0s'
  if (nanoseconds < 1000) return `${nanoseconds}ns`
  if (nanoseconds < 1e6) return `${nanoseconds / 1000}µs`
  if (nanoseconds < 1e9) return `${nanoseconds / 1e6}ms`
  const minutes = Math.floor(nanoseconds / 60e9)
  const seconds = `${(nanoseconds - minutes * 60e9) / 1e9}s`
  if (minutes === 0) return seconds
  return minutes < 60
    ? `${minutes}m${seconds}`
    : `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`
}
