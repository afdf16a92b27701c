/** Go's description of each parser state, for error texts. */
const EXPECTED = {
  value: 'looking for beginning of value',
  key: 'looking for beginning of object key string',
  colon: 'after object key',
  objectNext: 'after object key:value pair',
  arrayNext: 'after array element',
} as const

/** JSON strings, numbers and literals. */
const SCALARS = [
  // eslint-disable-next-line no-control-regex
  /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y,
  /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y,
  /true|false|null/y,
]

/** Describes the first syntax error in invalid JSON, with Go's text where possible. */
export function syntaxError(text: string): string {
  const open: string[] = []
  let expected: keyof typeof EXPECTED = 'value'
  /** Whether the last token opened a bracket, which may then close at once. */
  let isFirst = false
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at)
    if (/[ \t\r\n]/.test(char)) continue
    const closes = open.at(-1) === char
    if (closes && (isFirst || expected === 'objectNext' || expected === 'arrayNext')) {
      open.pop()
      expected = open.at(-1) === '}' ? 'objectNext' : 'arrayNext'
      isFirst = false
      continue
    }
    isFirst = false
    if (expected === 'value' && /[[{]/.test(char)) {
      open.push(char === '{' ? '}' : ']')
      expected = char === '{' ? 'key' : 'value'
      isFirst = true
    } else if (expected === 'value' || (expected === 'key' && char === '"')) {
      const length = scalarLength(text, at)
      if (length === 0) return scalarError(text, at, expected)
      at += length - 1
      if (expected === 'key') expected = 'colon'
      else expected = open.at(-1) === '}' ? 'objectNext' : 'arrayNext'
    } else if (expected === 'colon' && char === ':') expected = 'value'
    else if (expected === 'objectNext' && char === ',') expected = 'key'
    else if (expected === 'arrayNext' && char === ',') expected = 'value'
    else return invalid(char, EXPECTED[expected])
  }
  return 'unexpected EOF'
}

function scalarLength(text: string, at: number): number {
  for (const scalar of SCALARS) {
    scalar.lastIndex = at
    const found = scalar.exec(text)
    if (found !== null) return found[0].length
  }
  return 0
}

function scalarError(text: string, at: number, expected: 'key' | 'value'): string {
  const char = text.charAt(at)
  if (char === '"') return 'invalid character in string literal'
  if (/[-\d]/.test(char)) return 'invalid character in numeric literal'
  if (/[tfn]/.test(char)) return `invalid character in literal ${WORDS[char] ?? ''}`
  return invalid(char, EXPECTED[expected])
}

const WORDS: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' }

function invalid(char: string, where: string): string {
  const shown = char === "'" ? "\\'" : char === '"' ? char : JSON.stringify(char).slice(1, -1)
  return `invalid character '${shown}' ${where}`
}
