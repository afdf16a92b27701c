// The change of one field, as lines for a terminal. Only what is equal on both sides is left out.
import { structuredPatch, type StructuredPatch } from 'diff'
import { printable } from '../index.ts'

/** The unchanged lines, and characters, that are shown on each side of a change. */
const CONTEXT = { lines: 2, characters: 24 }
/** A value that is added or removed as a whole is cut to this length. */
const VALUE_LENGTH_MAX = 72
/** A diff takes time by the square of its edits. Beyond these, all lines count as replaced. */
const EDITS_MAX = 2000

/** A text, or the JSON of another value. */
export type ShownValue = string | { readonly json: string }

/** One line for a value, or a unified diff for a text of several lines. */
export function diffLines(
  path: string,
  before?: ShownValue,
  after?: ShownValue,
): readonly string[] {
  const isText = typeof before === 'string' && typeof after === 'string'
  const lines =
    isText && (before.includes('\n') || after.includes('\n'))
      ? [`${path}:`, ...textDiff(before, after).map((line) => `  ${line}`)]
      : [`${path}: ${valueDiff(before, after)}`]
  return lines.map(printable)
}

function textDiff(before: string, after: string): readonly string[] {
  const patch = patchOf(before, after)
  if (patch === undefined) {
    const signed = (sign: string, text: string): readonly string[] =>
      text.split('\n').map((line) => `${sign} ${line}`)
    return [...signed('-', before), ...signed('+', after)]
  }
  const endsAlike = before.endsWith('\n') === after.endsWith('\n')
  return patch.hunks.flatMap(({ oldStart, lines }) => [
    ...(oldStart > 1 ? [`@@ line ${oldStart}`] : []),
    ...lines
      .filter((line) => !endsAlike || !line.startsWith('\\'))
      .map((line) => `${line.charAt(0)} ${line.slice(1)}`),
  ])
}

/**
 * The shortest diff. Of two as short, the one that leaves lines in their places: the other shows
 * two settings that have swapped their values as a heading that has moved.
 */
function patchOf(before: string, after: string): Pick<StructuredPatch, 'hunks'> | undefined {
  const options = { context: CONTEXT.lines, maxEditLength: EDITS_MAX }
  const free = structuredPatch('', '', before, after, '', '', options)
  if (free === undefined) return undefined
  const numbered = (text: string): string =>
    text
      .split(/(?<=\n)/)
      .map((line, at) => `${at} ${line}`)
      .join('')
  const edits = free.hunks.flatMap(({ lines }) => lines).filter((line) => /^[-+]/.test(line))
  const asShort = { ...options, maxEditLength: edits.length }
  const fixed = structuredPatch('', '', numbered(before), numbered(after), '', '', asShort)
  const hunks = fixed?.hunks.map((hunk) => {
    return { ...hunk, lines: hunk.lines.map((line) => line.replace(/(?<=^[-+ ])\d+ /, '')) }
  })
  return { hunks: hunks ?? free.hunks }
}

function valueDiff(before: ShownValue | undefined, after: ShownValue | undefined): string {
  const old = valueText(before)
  const now = valueText(after)
  if (before === undefined || after === undefined) return `${shortened(old)} -> ${shortened(now)}`
  const shorter = Math.min(old.length, now.length)
  let head = 0
  while (head < shorter && old[head] === now[head]) head++
  let tail = 0
  while (head + tail < shorter && old.at(-1 - tail) === now.at(-1 - tail)) tail++
  const differing = (text: string): string => {
    if (text.length <= VALUE_LENGTH_MAX) return text
    const start = Math.max(0, head - CONTEXT.characters)
    const end = text.length - Math.max(0, tail - CONTEXT.characters)
    return `${start > 0 ? '...' : ''}${text.slice(start, end)}${end < text.length ? '...' : ''}`
  }
  return `${differing(old)} -> ${differing(now)}`
}

function valueText(value: ShownValue | undefined): string {
  if (value === undefined) return '(none)'
  return typeof value === 'string' ? value || '""' : value.json
}

function shortened(text: string): string {
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}...` : text
}
