import { isUtf8 } from 'node:buffer'
import { bytesToText, shellLine } from '../../base/index.ts'

const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/u

/**
 * One word of a command that a user can paste. Bytes that a terminal cannot show are written as
 * `$'\x1b'`, which gives the shell the same bytes.
 */
export function shellBytes(bytes: Uint8Array): string {
  const text = bytesToText(bytes)
  if (isUtf8(bytes) && !UNPRINTABLE.test(text)) return shellLine([text])
  const escaped = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte)
    return /[\w/.:=-]/.test(character) ? character : `\\x${byte.toString(16).padStart(2, '0')}`
  })
  return `$'${escaped.join('')}'`
}
