import type { Random } from '../../../base/index.ts'

/** No vowels or digits that resemble them, so that a suffix never spells a word. */
const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'
const SUFFIX = 5
const PREFIX_MAX = 63 - SUFFIX

/** Appends a random suffix to a `generateName` prefix. */
export function generatedName(random: Random, prefix: string): string {
  const suffix = Array.from({ length: SUFFIX }, () => LETTERS.charAt(random.below(LETTERS.length)))
  return prefix.slice(0, PREFIX_MAX) + suffix.join('')
}

/** A random UUID (RFC 9562, version 4). */
export function newUid(random: Random): string {
  const bits = (random.next64() << 64n) | random.next64()
  const marked =
    (bits & ~(0xf000n << 64n) & ~(0xc000n << 48n)) | (0x4000n << 64n) | (0x8000n << 48n)
  const hex = marked.toString(16).padStart(32, '0')
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')
}
