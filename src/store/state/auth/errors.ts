import { KeelsonError } from '../../../base/index.ts'

/**
 * Why auth rejects a request. `damaged` means a corrupt record on disk; the other codes change
 * nothing and are the same on every member. `server/` maps each to etcd's text.
 */
export type AuthErrorCode =
  | 'rootUserMissing'
  | 'rootRoleMissing'
  | 'userExists'
  | 'userNameEmpty'
  | 'userNotFound'
  | 'roleExists'
  | 'roleNameEmpty'
  | 'roleNotFound'
  | 'roleNotGranted'
  | 'permissionNotGiven'
  | 'permissionNotGranted'
  | 'invalidManagement'
  | 'notEnabled'
  | 'authenticationFailed'
  | 'noPasswordUser'
  | 'invalidToken'
  | 'oldRevision'
  | 'permissionDenied'
  | 'damaged'

const sentences: Readonly<Record<AuthErrorCode, string>> = {
  rootUserMissing: 'auth needs a user root before it is enabled',
  rootRoleMissing: 'the user root needs the role root before auth is enabled',
  userExists: 'the user exists already',
  userNameEmpty: 'the user name is empty, or the caller is not authenticated',
  userNotFound: 'there is no such user',
  roleExists: 'the role exists already',
  roleNameEmpty: 'the role name is empty',
  roleNotFound: 'there is no such role',
  roleNotGranted: 'the user does not have the role',
  permissionNotGiven: 'the permission to grant is missing',
  permissionNotGranted: 'the role has no permission on exactly this range',
  invalidManagement: 'the range is invalid, or the change would remove root while auth is enabled',
  notEnabled: 'auth is not enabled',
  authenticationFailed: 'the user or the password is wrong',
  noPasswordUser: 'the user has no password, or the password hash is invalid',
  invalidToken: 'the token is unknown or has expired',
  oldRevision: 'users or roles have changed since the token was issued',
  permissionDenied: 'the user may not do this',
  damaged: 'a stored record is damaged',
}

/** An error of auth. Its message never contains a name, a password or a token. */
export class AuthError extends KeelsonError<AuthErrorCode> {
  constructor(code: AuthErrorCode, detail?: string) {
    super(code, detail === undefined ? sentences[code] : `${sentences[code]}: ${detail}`)
  }
}
