/**
 * auth: users, roles and permissions.
 *
 * It holds the replicated state, which only apply writes; the permission checks, which run both
 * when a request arrives and when it is applied; and each member's own simple-token logins.
 *
 * Invariants: a rejected change has changed nothing; every change of users and roles raises the
 * auth revision; while auth is enabled, the user root has the role root. This module never sees a
 * clear-text password and never reads a clock. `server/` authenticates callers.
 */
export { AuthStore, ROOT } from './auth-store.ts'
export { AuthError, type AuthErrorCode } from './errors.ts'
export { importAuth } from './import-auth.ts'
export {
  NOBODY,
  permitDelete,
  permitLease,
  permitLeaseName,
  permitPut,
  permitRange,
  permitReads,
  permitRoot,
  permitTxn,
  type RequestAuthor,
  type LeaseKeyRangeChecker,
  type PermissionCheckState,
} from './permit.ts'
export { AUTH_PREFIX, type AuthRole, type AuthUser } from './record.ts'
export { asLimits, type StoredLimits } from './record.ts'
