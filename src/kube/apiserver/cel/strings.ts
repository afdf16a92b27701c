import type { CelLibrary } from './library.ts'
import { spend } from './budget.ts'
import { linearPattern, type LinearPattern } from './linear-pattern.ts'

/** Compiles a pattern and charges the worst case of a match: pattern length times text length. */
function meteredPattern(text: string, pattern: string): LinearPattern {
  spend(1 + (text.length * pattern.length) / 4000)
  return linearPattern(pattern)
}

function findAll(text: string, pattern: string, most = -1n): readonly string[] {
  return meteredPattern(text, pattern).findAll(text, most < 0n ? Infinity : Number(most))
}

function replace(text: string, from: string, to: string, most = -1n): string {
  const parts = text.split(from)
  const count = most < 0n ? parts.length - 1 : Math.min(Number(most), parts.length - 1)
  spend((count * to.length) / 1000)
  return [parts.slice(0, count + 1).join(to), ...parts.slice(count + 1)].join(from)
}

function charAt(text: string, at: bigint): string {
  const letters = Array.from(text)
  if (at < 0n || at > letters.length) throw new Error(`index out of range: ${at}`)
  return letters[Number(at)] ?? ''
}

const VERB = /%(?:%|(?:\.(\d{1,2}))?([sdfebxXo]))/g

/** CEL's `format`: `"%s has %d".format([name, count])`. */
function format(text: string, values: readonly unknown[]): string {
  let next = 0
  const whole = text.replace(VERB, (verb, precision: string | undefined, letter?: string) => {
    if (letter === undefined) return '%'
    if (next >= values.length) throw new Error(`index ${next} out of range`)
    return written(values[next++], letter, Number(precision ?? 6), verb)
  })
  if (next < values.length) throw new Error('the format string has fewer verbs than arguments')
  return whole
}

const RADIX: Readonly<Record<string, number>> = { d: 10, b: 2, o: 8, x: 16, X: 16 }

function written(value: unknown, letter: string, precision: number, verb: string): string {
  if (letter === 's') return plain(value)
  const radix = RADIX[letter]
  if (radix === undefined) {
    const number = Number(value)
    return letter === 'f' ? number.toFixed(precision) : number.toExponential(precision)
  }
  if (typeof value === 'string' && radix === 16) {
    const hex = Buffer.from(value).toString('hex')
    return letter === 'X' ? hex.toUpperCase() : hex
  }
  if (typeof value !== 'bigint') throw new Error(`${verb} requires an integer`)
  const digits = value.toString(radix)
  return letter === 'X' ? digits.toUpperCase() : digits
}

function plain(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(plain).join(', ')}]`
  if (typeof value !== 'object' || value === null) return String(value)
  // Timestamps and similar types have their own string form.
  const { toString } = value as { readonly toString: () => string }
  if (toString !== Object.prototype.toString) return toString.call(value)
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([key, one]) => `${key}: ${plain(one)}`).join(', ')}}`
}

/** Kubernetes' regex library, and the CEL string extensions that the engine lacks. */
export const strings: CelLibrary = {
  functions: {
    'string.matchesInTime(string): bool': (text: string, pattern: string) =>
      meteredPattern(text, pattern).test(text),
    'string.find(string): string': (text: string, pattern: string) =>
      findAll(text, pattern, 1n)[0] ?? '',
    'string.findAll(string): list<string>': findAll,
    'string.findAll(string, int): list<string>': findAll,
    'string.replace(string, string): string': replace,
    'string.replace(string, string, int): string': replace,
    'string.charAt(int): string': charAt,
    'string.format(list): string': format,
  },
}
