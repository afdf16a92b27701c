import { Lexer } from 'yaml'
import type { JsonValue } from '../../proto/index.ts'
import { MalformedObjectError } from './errors.ts'

/**
 * Deeper than any real object. Objects are processed recursively, and V8 may abort the process
 * instead of throwing when the stack is nearly full.
 */
const NESTING_MAX = 200

/** More values than the largest request body can hold without aliases. */
const VALUES_MAX = 2 << 20

/** The token that the YAML lexer emits before a scalar. */
const SCALAR = '\u001f'

/** Parses untrusted JSON. Throws `MalformedObjectError` or `SyntaxError`. */
export function parseJson(text: string): JsonValue {
  checkJsonNesting(text)
  return JSON.parse(text) as JsonValue
}

/** Throws `MalformedObjectError` when the text is nested too deeply. */
export function checkJsonNesting(text: string): void {
  let depth = 0
  // A text this short cannot exceed the limit, so it is not scanned.
  for (let at = text.length <= NESTING_MAX ? text.length : 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === 0x22) at = endOfString(text, at)
    else if (code === 0x7b || code === 0x5b) checkDepth(++depth)
    else if (code === 0x7d || code === 0x5d) depth--
  }
}

function endOfString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1)
  while (end >= 0 && isEscaped(text, end)) end = text.indexOf('"', end + 1)
  return end < 0 ? text.length : end
}

function isEscaped(text: string, at: number): boolean {
  let start = at
  while (text.charCodeAt(start - 1) === 0x5c) start--
  return (at - start) % 2 === 1
}

/** Checks the nesting of YAML, where a bracket, a dash or indentation opens a level. */
export function checkYamlNesting(text: string): void {
  let inBrackets = 0
  let inLine = 0
  let isScalar = false
  let isStart = true
  for (const token of new Lexer().lex(text)) {
    if (isScalar) isScalar = false
    else if (token === SCALAR) isScalar = true
    else if (token === '[' || token === '{') inBrackets++
    else if (token === ']' || token === '}') inBrackets--
    else if (token === '-' || token === '?') inLine++
    else if (token === '\n' || token === '\r\n') inLine = 0
    else if (isStart && token.startsWith(' ')) inLine += token.length
    isStart = token === '\n' || token === '\r\n'
    checkDepth(inBrackets + inLine)
  }
}

/** Checks a parsed value, since aliases can expand a small text hugely or form a cycle. */
export function checkYamlValue(whole: unknown): void {
  let count = 0
  const check = (value: unknown, depth: number): void => {
    checkDepth(depth)
    if (++count > VALUES_MAX) throw new MalformedObjectError('yaml: excessive aliasing')
    if (typeof value === 'number' && !Number.isFinite(value)) {
      throw new MalformedObjectError(`json: unsupported value: ${value}`)
    }
    if (typeof value !== 'object' || value === null) return
    for (const inner of Object.values(value)) check(inner, depth + 1)
  }
  check(whole, 0)
}

function checkDepth(depth: number): void {
  if (depth > NESTING_MAX) throw new MalformedObjectError('it is nested too deeply')
}
