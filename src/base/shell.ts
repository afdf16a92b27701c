import { bytesToText, equalBytes, textToBytes } from './bytes.ts'

const PLAIN_WORD = /^[\w@%+=:,./-]+$/
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/u

/** Quotes words for a POSIX shell. */
export function quote(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
}

/** A command that a user can paste into a POSIX shell. Only the words that need it are quoted. */
export function shellLine(words: readonly string[]): string {
  return words.map((word) => (PLAIN_WORD.test(word) ? word : quote(word))).join(' ')
}

/**
 * One word of a command that a user can paste. Bytes that a terminal cannot show are written as
 * `$'\x1b'`, which gives the shell the same bytes.
 */
export function shellBytes(bytes: Uint8Array): string {
  const text = bytesToText(bytes)
  if (equalBytes(textToBytes(text), bytes) && !UNPRINTABLE.test(text)) return shellLine([text])
  const escaped = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte)
    return /[\w/.:=-]/.test(character) ? character : `\\x${byte.toString(16).padStart(2, '0')}`
  })
  return `$'${escaped.join('')}'`
}
