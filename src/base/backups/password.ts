// The password of backups, as a string. If its file is UTF-8, that is the text of the first line.
// Any other file is kept whole, each byte as a lone surrogate, which no text can contain.
import { unlessThrown } from '../error.ts'

const ESCAPE = 0xdc00
const LINE_FEED = 0x0a
const RETURN = 0x0d

/** The password in a file; empty if it has none. */
export function passwordIn(file: Uint8Array): string {
  const end = file.indexOf(LINE_FEED)
  const line = firstLine(file.subarray(0, end < 0 ? undefined : end), 'utf-8')
  if (line !== undefined) return line
  if (utf16Line(file) === '') return ''
  return Array.from(file, (byte) => String.fromCharCode(ESCAPE + byte)).join('')
}

/** The bytes from which the key of a new file is derived. */
export function passwordBytes(password: string): Uint8Array {
  if (isTextPassword(password)) return new TextEncoder().encode(passwordText(password))
  const file = fileOf(password)
  if (file.at(-1) !== LINE_FEED) return file
  return file.subarray(0, file.at(-2) === RETURN ? -2 : -1)
}

/** All from which the key of an existing file may have been derived, the likeliest first. */
export function passwordReadings(password: string): readonly Uint8Array[] {
  const bytes = passwordBytes(password)
  return password.isWellFormed() ? [bytes] : [bytes, new TextEncoder().encode(lossyLine(password))]
}

/** Whether {@link passwordText} loses nothing. */
export function isTextPassword(password: string): boolean {
  return password.isWellFormed() || utf16Line(fileOf(password)) !== undefined
}

/** The password for a program that takes only text. */
export function passwordText(password: string): string {
  return password.isWellFormed() ? password : (utf16Line(fileOf(password)) ?? lossyLine(password))
}

/** Keelson 0.6 read each file so, with U+FFFD for what is not UTF-8. */
function lossyLine(password: string): string {
  return new TextDecoder().decode(fileOf(password)).split('\n')[0]?.trim() ?? ''
}

function fileOf(password: string): Uint8Array {
  return Uint8Array.from(password, (unit) => unit.charCodeAt(0) - ESCAPE)
}

/** Windows PowerShell writes such files. */
function utf16Line(file: Uint8Array): string | undefined {
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[file.subarray(0, 2).join()]
  return encoding && firstLine(file, encoding)
}

function firstLine(bytes: Uint8Array, encoding: string): string | undefined {
  const text = unlessThrown(() => new TextDecoder(encoding, { fatal: true }).decode(bytes))
  return text?.split('\n')[0]?.trim()
}
