import { bytesToLatin1 } from '../../../base/index.ts'
import { ABOVE_ALL_KEYS, keySpan } from '../mvcc/index.ts'
import type {
  DeleteRangeRequest,
  PutRequest,
  RequestHeader,
  RequestOp,
  TxnRequest,
} from '../../../proto/generated/messages.ts'
import { ROOT, type AuthStore } from './auth-store.ts'
import { AuthError } from './errors.ts'
import type { GrantedSpans } from './permissions.ts'

/** A request's user, and the auth revision at which that user was authenticated. */
export type RequestAuthor = Pick<RequestHeader, 'username' | 'authRevision'>

/** An unauthenticated caller. */
export const NOBODY: RequestAuthor = { username: '', authRevision: 0 }

/** The part of the lessor that permission checks need. */
export interface LeaseKeyRangeChecker {
  /**
   * Whether every key of the lease lies in some span. `endOf` returns the end of the span that
   * contains a key, or undefined.
   */
  keysAreWithin(id: bigint, endOf: (key: string) => string | undefined): boolean
}

/** The state that permission checks read. */
export interface PermissionCheckState {
  readonly auth: AuthStore
  readonly lessor: LeaseKeyRangeChecker
}

// Each function below throws etcd's error if the user lacks the permission. Call them only while
// auth is enabled.

/** Requires the role root. As in etcd, a stale auth revision is accepted here. */
export function permitRoot(auth: AuthStore, { username }: RequestAuthor): void {
  if (username === '') throw new AuthError('userNameEmpty')
  const user = auth.user(username)
  if (user === undefined) throw new AuthError('userNotFound')
  if (!user.roles.includes(ROOT)) throw new AuthError('permissionDenied')
}

/** Requires read permission on a range, for reads and watches. */
export function permitRange(
  auth: AuthStore,
  author: RequestAuthor,
  { key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array },
): void {
  const spans = spansOf(auth, author)
  if (spans !== 'all') permitSpan(spans, 'read', key, rangeEnd)
}

/** Requires read permission on each of these latin1 keys. */
export function permitReads(auth: AuthStore, author: RequestAuthor, keys: readonly string[]): void {
  permitKeys(auth, author, 'read', (endOf) => keys.every((key) => endOf(key) !== undefined))
}

/**
 * Requires write permission on all keys of a lease, to revoke it, renew it or attach a key.
 * Otherwise a user could end keys that it may not write.
 */
export function permitLease(
  { auth, lessor }: PermissionCheckState,
  author: RequestAuthor,
  lease: bigint,
): void {
  permitKeys(auth, author, 'write', (endOf) => lessor.keysAreWithin(lease, endOf))
}

/** Requires read permission on all keys of a lease, to list or inspect it. */
export function permitLeaseName(
  { auth, lessor }: PermissionCheckState,
  author: RequestAuthor,
  lease: bigint,
): void {
  permitKeys(auth, author, 'read', (endOf) => lessor.keysAreWithin(lease, endOf))
}

/** `judged` caches the leases that already passed the check in this request. */
export function permitPut(
  permits: PermissionCheckState,
  author: RequestAuthor,
  request: PutRequest,
  judged: Set<bigint> = new Set(),
): void {
  const spans = spansOf(permits.auth, author)
  if (spans === 'all') return
  const key = bytesToLatin1(request.key)
  if (!spans.write.has(key)) throw new AuthError('permissionDenied')
  if (request.lease !== 0n && !judged.has(request.lease)) {
    permitLease(permits, author, request.lease)
    judged.add(request.lease)
  }
  if (request.prevKv && !spans.read.has(key)) throw new AuthError('permissionDenied')
}

export function permitDelete(
  auth: AuthStore,
  author: RequestAuthor,
  request: DeleteRangeRequest,
): void {
  const spans = spansOf(auth, author)
  if (spans === 'all') return
  permitSpan(spans, 'write', request.key, request.rangeEnd)
  if (request.prevKv) permitSpan(spans, 'read', request.key, request.rangeEnd)
}

/** Checks both branches, whichever is taken, and nested transactions. */
export function permitTxn(
  permits: PermissionCheckState,
  author: RequestAuthor,
  request: TxnRequest,
  judged: Set<bigint> = new Set(),
): void {
  for (const compare of request.compare) permitRange(permits.auth, author, compare)
  for (const op of request.success) permitOp(permits, author, op, judged)
  for (const op of request.failure) permitOp(permits, author, op, judged)
}

function permitOp(
  permits: PermissionCheckState,
  author: RequestAuthor,
  op: RequestOp,
  judged: Set<bigint>,
): void {
  if (op.requestRange !== undefined) permitRange(permits.auth, author, op.requestRange)
  if (op.requestPut !== undefined) permitPut(permits, author, op.requestPut, judged)
  if (op.requestDeleteRange !== undefined) permitDelete(permits.auth, author, op.requestDeleteRange)
  if (op.requestTxn !== undefined) permitTxn(permits, author, op.requestTxn, judged)
}

/**
 * As in etcd, an empty set of keys needs no permission, and root's auth revision is not checked.
 */
function permitKeys(
  auth: AuthStore,
  author: RequestAuthor,
  kind: keyof GrantedSpans,
  areWithin: (endOf: (key: string) => string | undefined) => boolean,
): void {
  if (auth.user(author.username)?.roles.includes(ROOT) === true) return
  let spans: GrantedSpans | 'all' | undefined
  const isPermitted = areWithin((key) => {
    spans ??= spansOf(auth, author)
    return spans === 'all' ? ABOVE_ALL_KEYS : spans[kind].endOf(key)
  })
  if (!isPermitted) throw new AuthError('permissionDenied')
}

function permitSpan(
  spans: GrantedSpans,
  kind: keyof GrantedSpans,
  key: Uint8Array,
  rangeEnd: Uint8Array,
): void {
  const { from, to = ABOVE_ALL_KEYS } = keySpan(key, rangeEnd)
  if (!spans[kind].covers(from, to)) throw new AuthError('permissionDenied')
}

/**
 * The user's permissions. Throws if it is unauthenticated, unknown, or has a stale auth revision.
 */
function spansOf(auth: AuthStore, { username, authRevision }: RequestAuthor): GrantedSpans | 'all' {
  if (authRevision === 0) throw new AuthError('userNameEmpty')
  if (authRevision < auth.revision) throw new AuthError('oldRevision')
  const user = auth.user(username)
  if (user === undefined) throw new AuthError('permissionDenied')
  return user.roles.includes(ROOT) ? 'all' : auth.spansOf(user)
}
