import type { ByteString } from '../../protocol/index.ts'

/** A sequence in the form of UTF-8, or one byte that is a backslash or no printable ASCII. */
const SPECIAL =
  /[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf7][\x80-\xbf]{3}|[^ -[\]-~]/g
const INVISIBLE = /[\p{C}\p{Z}]/u
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The text of bytes, or undefined if they are not UTF-8. */
export function decodeText(bytes: ByteString): string | undefined {
  const array = new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at))
  try {
    return DECODER.decode(array)
  } catch {
    return undefined
  }
}

/** A text in UTF-8. */
export function encodeText(text: string): ByteString {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('')
}

/** The two hexadecimal digits of one byte. */
export function hexOf(byte: ByteString): string {
  return byte.charCodeAt(0).toString(16).padStart(2, '0')
}

/** The byte of two hexadecimal digits. */
export function byteOf(digits: string): ByteString {
  return String.fromCharCode(Number.parseInt(digits, 16))
}

/** A key for people and addresses. What is invisible or not UTF-8 is `\xNN`; a backslash is two. */
export function keyText(key: ByteString): string {
  return key.replace(SPECIAL, (bytes) => {
    if (bytes === '\\') return '\\\\'
    const text = decodeText(bytes)
    if (text !== undefined && !INVISIBLE.test(text)) return text
    return bytes.replace(/./gs, (byte) => `\\x${hexOf(byte)}`)
  })
}

/** The inverse of {@link keyText}. A backslash that begins no escape stands for itself. */
export function parseKey(text: string): ByteString {
  const escapes = /\\\\|\\x([0-9a-fA-F]{2})/g
  return encodeText(text).replace(escapes, (_, digits?: string) => (digits ? byteOf(digits) : '\\'))
}
