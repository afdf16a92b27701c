/** The unit a `grpc-timeout` ends with, in milliseconds. */
const units: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
}

/** Parses a `grpc-timeout` into milliseconds. Returns undefined if it is malformed. */
export function parseTimeout(text: string): number | undefined {
  const unit = units[text.slice(-1)]
  return unit !== undefined && /^\d{1,8}.$/.test(text)
    ? Number(text.slice(0, -1)) * unit
    : undefined
}

/** grpc-go's error text for a malformed `grpc-timeout`. */
export function timeoutFault(text: string): string {
  const fault = (what: string): string => `malformed grpc-timeout: ${what}`
  const quoted = JSON.stringify(text)
  if (text.length < 2) return fault(`transport: timeout string is too short: ${quoted}`)
  if (text.length > 9) return fault(`transport: timeout string is too long: ${quoted}`)
  const digits = text.slice(0, -1)
  const unit = text.slice(-1)
  if (!(unit in units)) return fault(`transport: timeout unit is not recognized: ${quoted}`)
  return fault(`strconv.ParseUint: parsing ${JSON.stringify(digits)}: invalid syntax`)
}

/** Formats a `grpc-timeout` in milliseconds, or in seconds if eight digits are too few. */
export function formatTimeout(milliseconds: number): string {
  const whole = Math.max(1, Math.ceil(milliseconds))
  return whole < 1e8 ? `${whole}m` : `${Math.min(Math.ceil(whole / 1000), 99_999_999)}S`
}

/** Encodes a `grpc-message`: `%` and UTF-8 bytes outside printable ASCII become `%XX`. */
export function percentEncode(text: string): string {
  if (/^[ -$&-~]*$/.test(text)) return text
  let encoded = ''
  for (const byte of Buffer.from(text)) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25
    encoded += plain
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return encoded
}

/** Decodes a `grpc-message`. Invalid escapes are left as they are. */
export function percentDecode(text: string): string {
  if (!text.includes('%')) return text
  const bytes: number[] = []
  for (let at = 0; at < text.length; at++) {
    const hex = /^%[0-9a-fA-F]{2}/.exec(text.slice(at, at + 3))
    bytes.push(hex === null ? text.charCodeAt(at) : Number.parseInt(hex[0].slice(1), 16))
    if (hex !== null) at += 2
  }
  return Buffer.from(bytes).toString()
}
