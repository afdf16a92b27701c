import { bytesToLatin1, latin1ToBytes } from '../../../base/index.ts'
import type { MvccKeySpan } from '../../state/mvcc/index.ts'
import { addTotals, addTotalsAt, largestShare, noTotals, type LoadTotals } from './counts.ts'

/** A prefix is cut to this many bytes, and to this many separators. */
export const PREFIX_BYTES_MAX = 128
const DEPTH_MAX = 8

const UP_TO_DEPTH = new RegExp(`^(?:[^/:]*[/:]){1,${DEPTH_MAX}}`)
/** The stem of a name such as `user17` or `session-af3`. */
const STEM = /^[^\d._-]+[._-]?/

/**
 * The prefix under which a latin1 key is counted: up to its last `/` or `:`, or else the stem of
 * its name. A key with neither, such as `counter`, is its own prefix.
 */
export function prefixOfKey(key: string): string {
  const start = key.slice(0, PREFIX_BYTES_MAX)
  const prefix = (UP_TO_DEPTH.exec(start) ?? STEM.exec(start))?.[0] ?? ''
  // A slice of a string keeps all of it in memory, and a key can have a megabyte.
  return bytesToLatin1(latin1ToBytes(prefix))
}

/** The prefix of a range or a watch. The later pages of a list have that of its first page. */
export function prefixOfSpan({ from, to }: MvccKeySpan): string {
  if (to === undefined) return ''
  let shared = 0
  while (shared < PREFIX_BYTES_MAX && shared < from.length && from[shared] === to[shared]) shared++
  const endsPrefix =
    to.length === shared + 1 && to.charCodeAt(shared) === from.charCodeAt(shared) + 1
  return prefixOfKey(from.slice(0, endsPrefix ? shared + 1 : shared))
}

/** The next shorter prefix. That of the empty prefix is empty. */
export function parentPrefix(prefix: string): string {
  return UP_TO_DEPTH.exec(prefix.slice(0, -1))?.[0] ?? ''
}

/** A prefix and all shorter ones, down to the empty one. */
export function withParents(prefix: string): string[] {
  return prefix === '' ? [''] : [prefix, ...withParents(parentPrefix(prefix))]
}

/** The keys that begin with a prefix. */
export function spanOfPrefix(prefix: string): MvccKeySpan {
  let length = prefix.length
  while (prefix.charCodeAt(length - 1) === 0xff) length--
  if (length === 0) return { from: prefix, to: undefined }
  const last = String.fromCharCode(prefix.charCodeAt(length - 1) + 1)
  return { from: prefix, to: prefix.slice(0, length - 1) + last }
}

/** The longest of the listed prefixes that covers `prefix`, or the empty one. */
export function listedPrefix(listed: ReadonlyMap<string, unknown>, prefix: string): string {
  let found = prefix
  while (found !== '' && !listed.has(found)) found = parentPrefix(found)
  return found
}

/**
 * Keeps the prefixes that have at least `shareMin` of some measure, and adds each other one to its
 * parent, the longest first. So a million small prefixes become the one that they share. No count
 * is lost, and at most `1 / shareMin` prefixes remain for each measure.
 */
export function rollUp(
  prefixes: Iterable<readonly [string, readonly number[]]>,
  shareMin: number,
): Map<string, LoadTotals> {
  const all = noTotals()
  const byLength: Map<string, LoadTotals>[] = []
  const add = (prefix: string, totals: readonly number[]): void =>
    addTotalsAt((byLength[prefix.length] ??= new Map()), prefix, totals)
  for (const [prefix, totals] of prefixes) {
    addTotals(all, totals)
    add(prefix, totals)
  }
  const kept = new Map<string, LoadTotals>()
  for (let length = byLength.length - 1; length >= 0; length--) {
    for (const [prefix, totals] of byLength[length] ?? []) {
      if (length === 0 || largestShare(totals, all) >= shareMin) kept.set(prefix, totals)
      else add(parentPrefix(prefix), totals)
    }
  }
  return kept
}
