/** Which forms of base64 a field accepts. */
export interface Base64Options {
  /** Also accept the URL-safe alphabet and missing padding, as protobuf's JSON mapping does. */
  readonly lenient?: boolean
}

const STANDARD = /^[A-Za-z0-9+/]*$/
const URL_SAFE = /^[\w-]*$/

/**
 * Decodes base64 as Go's `base64.StdEncoding` does: CR and LF are skipped, padding is required, and
 * any other character is an error. Returns undefined for invalid input. `Buffer.from` alone would
 * skip invalid characters and return wrong bytes.
 */
export function decodeBase64(text: string, options: Base64Options = {}): Buffer | undefined {
  const joined = text.replace(/[\r\n]/g, '')
  const padding = joined.endsWith('==') ? 2 : joined.endsWith('=') ? 1 : 0
  const digits = joined.slice(0, joined.length - padding)
  const isLenient = options.lenient === true
  const hasValidLength =
    joined.length % 4 === 0 || (isLenient && padding === 0 && digits.length % 4 !== 1)
  const hasValidDigits = STANDARD.test(digits) || (isLenient && URL_SAFE.test(digits))
  return hasValidLength && hasValidDigits ? Buffer.from(digits, 'base64') : undefined
}

export function encodeBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64')
}
