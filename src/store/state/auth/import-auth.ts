import { bytesToText, encodeBase64 } from '../../../base/index.ts'
import type { CopiedAuth, Role, User } from '../../../proto/generated/messages.ts'
import type { AuthStore } from './auth-store.ts'
import type { AuthRole, AuthState, AuthUser } from './record.ts'

/** Replaces all users and roles by etcd's records of them. Throws like `AuthStore.enable`. */
export function importAuth(
  auth: AuthStore,
  { enabled, revision, limits, roles, users }: CopiedAuth & Pick<AuthState, 'limits'>,
): void {
  auth.takeOver({ enabled, revision, limits }, users.map(userOf), roles.map(roleOf))
}

function userOf({ name, options, password, roles }: User): AuthUser {
  return {
    name: bytesToText(name),
    passwordHash: encodeBase64(password),
    noPassword: options?.noPassword === true,
    roles,
  }
}

function roleOf({ keyPermission, name }: Role): AuthRole {
  // Copied, because the bytes may be a view of a much larger buffer.
  const permissions = keyPermission.map(({ permType, key, rangeEnd }) => {
    return { permType, key: Uint8Array.from(key), rangeEnd: Uint8Array.from(rangeEnd) }
  })
  return { name: bytesToText(name), permissions }
}
