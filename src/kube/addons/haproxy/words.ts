import { isIP } from 'node:net'
import { assert } from '../../../base/index.ts'
import { isPattern } from './syntax.ts'

// Every value of a model enters the configuration through one of these functions.

/**
 * One word of a line. All but plain characters become `\xNN`, which HAProxy decodes after it has
 * split the line, so no text can end a word, start a comment or name an environment variable.
 */
export function word(text: string): string {
  assert(text !== '' && !text.includes('\0'), 'a word is not empty and has no NUL')
  return text.replace(/[^\w./:=-]/gu, (character) =>
    Buffer.from(character).toString('hex').replace(/../g, '\\x$&'),
  )
}

/** Literal text where HAProxy expects a log format, in which `%` starts an expression. */
export function literal(text: string): string {
  return text === '' ? '%[str()]' : word(text.replaceAll('%', '%%'))
}

/** An HTTP token as the argument of a sample fetch, whose quotes HAProxy parses a second time. */
export function argument(token: string): string {
  assert(!/[\\",()]/.test(token), 'a token has no delimiter')
  return word(token.replaceAll("'", "\\'"))
}

/** A regular expression for the start of a path, in either case. */
export function pattern(text: string): string {
  assert(isPattern(text), 'a pattern of a model is valid')
  return word(`(?i)^(?:${text})`)
}

/** The name of a section, from any text. */
export function identifier(text: string): string {
  return text.replace(/[^\w.:-]/g, '_')
}

/** A whole number that is not negative. */
export function integer(value: number): string {
  assert(Number.isSafeInteger(value) && value >= 0, 'a number of a model is a whole number')
  return String(value)
}

/** An IP address and a port. */
export function socketAddress(address: string, port: number): string {
  assert(isIP(address) !== 0 && !address.includes('%'), 'an address of a model is an IP address')
  return `ipv${isIP(address)}@${address}:${integer(port)}`
}
