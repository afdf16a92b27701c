import { compareBytes, equalBytes } from '../../base/index.ts'
import { ABOVE_ALL_KEYS, KeySpans, keySpan } from '../mvcc/index.ts'
import { PermissionType, type Permission } from '../../proto/generated/messages.ts'

/** Keys as a permission names them: one, a range, or all from one on (`\0` as the end). */
export type PermittedRange = Pick<Permission, 'key' | 'rangeEnd'>

/** What may be read and what written; ranges that touch or overlap are one. */
export interface GrantedSpans {
  readonly read: KeySpans
  readonly write: KeySpans
}

/** Permissions of several roles as one. */
export function grantedSpans(permissions: readonly Permission[]): GrantedSpans {
  const read = new KeySpans()
  const write = new KeySpans()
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

/** Whether a permission can be on this: the key is there, and below the end unless that is open. */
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
