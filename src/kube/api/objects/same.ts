import { isWide } from '../numbers/wide-integer.ts'
/**
 * Whether two values are equal once the API server has dropped empty fields. A field that is
 * absent, null, 0, false, '', or an empty list or object counts as unset.
 */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, at) => isSame(item, b[at]))
  }
  if (!isRecord(a) || !isRecord(b)) return isUnset(a) && isUnset(b)
  for (const name in a) if (!isSame(a[name], b[name])) return false
  for (const name in b) if (!(name in a) && !isUnset(b[name])) return false
  return true
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isWide(value)
}

function isUnset(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  return isRecord(value) ? Object.values(value).every(isUnset) : !value
}
