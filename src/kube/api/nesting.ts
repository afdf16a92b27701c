import type { JsonValue } from '../../proto/index.ts'
import { MalformedObjectError } from './malformed-object-error.ts'
import { parseExact } from './numbers/exact-json.ts'

/**
 * Deeper than any real object. Objects are processed recursively, and V8 may abort the process
 * instead of throwing when the stack is nearly full.
 */
const NESTING_MAX = 200

/** Parses untrusted JSON. Throws `MalformedObjectError` or `SyntaxError`. */
export function parseJson(text: string): JsonValue {
  checkJsonNesting(text)
  try {
    return parseExact(text)
  } catch (error) {
    throw error instanceof RangeError ? new MalformedObjectError(error.message) : error
  }
}

/** Throws `MalformedObjectError` when the text is nested too deeply. */
export function checkJsonNesting(text: string): void {
  // Most texts have too few brackets to exceed the limit, and counting is faster than scanning.
  if (countOf(text, '{') + countOf(text, '[') <= NESTING_MAX) return
  let depth = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === 0x22) at = endOfString(text, at)
    else if (code === 0x7b || code === 0x5b) checkDepth(++depth)
    else if (code === 0x7d || code === 0x5d) depth--
  }
}

function countOf(text: string, character: string): number {
  let count = 0
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++
  return count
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

function checkDepth(depth: number): void {
  if (depth > NESTING_MAX)
    throw new MalformedObjectError(`the document is nested more than ${NESTING_MAX} levels deep`)
}
