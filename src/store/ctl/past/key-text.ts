// Keys and values as text that cannot disturb a terminal.
import { isUtf8 } from 'node:buffer'
import { bytesText, bytesToText } from '../../../base/index.ts'
import { quote } from '../output/go-text.ts'

/** Text of several lines may hold tabs and line ends, and no other character without a glyph. */
const NO_TEXT = /[^\P{C}\t\n]|[\p{Zl}\p{Zp}]/u
/** A key that has none of these is clear without quotes. */
const NEEDS_QUOTES = /[\p{C}\p{Z}"\\]/u
/** A longer value that is not text is shown by its start and its size. */
const BINARY_BYTES_MAX = 16

/** Whether bytes are UTF-8 that a terminal only displays. */
export function isText(bytes: Uint8Array): boolean {
  return isUtf8(bytes) && !NO_TEXT.test(bytesToText(bytes))
}

/** A key as it is, or else in quotes with Go's escapes. */
export function keyText(key: Uint8Array): string {
  const text = bytesToText(key)
  return isUtf8(key) && text !== '' && !NEEDS_QUOTES.test(text) ? text : quote(key)
}

/** A value as it is, or else the start of it in quotes. Text keeps its tabs and line ends. */
export function valueText(value: Uint8Array): string {
  if (isText(value)) return bytesToText(value)
  const text = bytesToText(value)
  // Text with a few other characters, such as the line ends of Windows, is shown in full.
  if (value.length <= BINARY_BYTES_MAX || (isUtf8(value) && !text.includes('\0')))
    return quote(value)
  return `${quote(value.subarray(0, BINARY_BYTES_MAX))}... (${bytesText(value.length)})`
}
