import { compareBytes, equalBytes } from '../../../base/index.ts'
import { ABOVE_ALL_KEYS, KeySpanSet, keySpan } from '../mvcc/index.ts'
import { PermissionType, type Permission } from '../../../proto/generated/messages.ts'

/** The keys of a permission: one key, a range, or all from `key` on (`rangeEnd` is `\0`). */
export type PermittedRange = Pick<Permission, 'key' | 'rangeEnd'>

/** The readable and the writable keys. Touching or overlapping ranges are merged. */
export interface GrantedSpans {
  readonly read: KeySpanSet
  readonly write: KeySpanSet
}

/** Merges the permissions of several roles. */
export function grantedSpans(permissions: readonly Permission[]): GrantedSpans {
  const read = new KeySpanSet()
  const write = new KeySpanSet()
  for (const { permType, key, rangeEnd } of permissions) {
    const { from, to = ABOVE_ALL_KEYS } = keySpan(key, rangeEnd)
    if (permType === PermissionType.READ || permType === PermissionType.READWRITE) {
      read.add(from, to)
    }
    if (permType === PermissionType.WRITE || permType === PermissionType.READWRITE) {
      write.add(from, to)
    }
  }
  return { read, write }
}

/** Whether a permission's range is valid: it has a key, which is below the end if there is one. */
export function isRange({ key, rangeEnd }: PermittedRange): boolean {
  if (key.length === 0) return false
  return rangeEnd.length === 0 || isOpen(rangeEnd) || compareBytes(key, rangeEnd) < 0
}

export function sameRange(a: PermittedRange, b: PermittedRange): boolean {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd)
}

function isOpen(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0
}
