import type { ByteString, ReadableKeyRange } from '../../../protocol/index.ts'
import { keyText } from '../bytes.ts'

const NO_END = '\0'

/** The parameters of a Keys view that shows the start of a range, and that the store will allow. */
export function rangeParams({ key, end }: ReadableKeyRange): { prefix: string } | { key: string } {
  if (key === NO_END && end === NO_END) return { prefix: '' }
  const needed = prefixEnd(key)
  const hasPrefix = end === NO_END || (needed !== NO_END && needed <= end)
  return hasPrefix ? { prefix: keyText(key) } : { key: keyText(key) }
}

/** A key, a prefix, or the two ends of another range. */
export function rangeText({ key, end }: ReadableKeyRange): string {
  if (end === '') return keyText(key)
  if (end === prefixEnd(key)) return `${keyText(key)}…`
  return end === NO_END ? `from ${keyText(key)} on` : `from ${keyText(key)} up to ${keyText(end)}`
}

function prefixEnd(prefix: ByteString): ByteString {
  const stem = prefix.replace(/\xff+$/, '')
  if (stem === '') return NO_END
  return stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1)
}
