import { AuthError, importAuth, type AuthStore } from '../state/auth/index.ts'
import { encodeJson, textToBytes } from '../../base/index.ts'
import type { BoltWriter } from './bolt/index.ts'
import { codec } from '../../proto/index.ts'
import { Bucket, MetaKey, numberBytes } from './buckets.ts'
import { damagedBackup } from './errors.ts'
import type { BackupAuthBuckets } from './etcd-database.ts'

const userCodec = codec('authpb.User')
const roleCodec = codec('authpb.Role')

/** Adds the buckets about users and roles. */
export function addAuth(file: BoltWriter, auth: AuthStore): void {
  file.bucket(Bucket.auth)
  file.add(MetaKey.authEnabled, Uint8Array.of(auth.enabled ? 1 : 0))
  file.add(MetaKey.authRevision, numberBytes(auth.revision))
  if (auth.limits !== undefined) file.add(MetaKey.limits, encodeJson(auth.limits))
  file.bucket(Bucket.authRoles)
  for (const { name, permissions } of auth.roles()) {
    const key = textToBytes(name)
    file.add(key, roleCodec.encode({ name: key, keyPermission: permissions }))
  }
  file.bucket(Bucket.authUsers)
  for (const { name, noPassword, passwordHash, roles } of auth.users()) {
    const key = textToBytes(name)
    const password = new Uint8Array(Buffer.from(passwordHash, 'base64'))
    const user = { name: key, password, roles, options: { noPassword } }
    file.add(key, userCodec.encode(user))
  }
}

/** Imports users and roles into a state that has none. */
export function restoreAuth(auth: AuthStore, saved: BackupAuthBuckets): void {
  try {
    importAuth(auth, saved)
  } catch (cause) {
    throw cause instanceof AuthError ? damagedBackup('the user root', cause) : cause
  }
}
