import { KeelsonError } from '../../base/index.ts'

/**
 * Why auth refuses. All but `damaged` change nothing and are the same on every member; `damaged`
 * means that a record on the disk is not what was written. `server/` has etcd's text for each.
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
  userNameEmpty: 'nobody is logged in, or a user is named by nothing',
  userNotFound: 'there is no such user',
  roleExists: 'the role exists already',
  roleNameEmpty: 'a role is named by nothing',
  roleNotFound: 'there is no such role',
  roleNotGranted: 'the user does not have the role',
  permissionNotGiven: 'the permission to grant is missing',
  permissionNotGranted: 'the role has no permission on exactly this range',
  invalidManagement: 'the range is none, or root would lose what enabled auth stands on',
  notEnabled: 'auth is not enabled',
  authenticationFailed: 'the user or the password is wrong',
  noPasswordUser: 'the user has no password, or it came without its hash',
  invalidToken: 'the token is not known, or no longer',
  oldRevision: 'users or roles have changed since the token was made',
  permissionDenied: 'the user may not do this',
  damaged: 'a stored record is damaged',
}

/** A refusal of auth. Its text never holds a name, a password or a token. */
export class AuthError extends KeelsonError<AuthErrorCode> {
  constructor(code: AuthErrorCode, detail?: string) {
    super(code, detail === undefined ? sentences[code] : `${sentences[code]}: ${detail}`)
  }
}
