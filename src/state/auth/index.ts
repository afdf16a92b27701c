/**
 * auth: users, the roles they have, and what those may do.
 *
 * Replicated state, written by apply alone; the rules by which a request is judged, which are the
 * same where it is asked and where it is applied; and who is logged in here by a simple token,
 * which each member keeps for itself.
 * Invariants owned: a refused change has changed nothing; the revision grows with every change of
 * users and roles; while auth is enabled there is a user root with the role root. It must never see
 * a password in clear text, read a clock (time is handed in), or decide who calls: `server/` does.
 */
export { Auth, ROOT } from './auth.ts'
export { AuthError, type AuthErrorCode } from './errors.ts'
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
  type Author,
  type LeaseKeys,
  type Permits,
} from './permit.ts'
export { AUTH_PREFIX, type AuthRole, type AuthState, type AuthUser } from './record.ts'
