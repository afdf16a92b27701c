import { bytesToLatin1 } from '../../base/index.ts'
import { ABOVE_ALL_KEYS, keySpan } from '../mvcc/index.ts'
import type {
  DeleteRangeRequest,
  PutRequest,
  RequestHeader,
  RequestOp,
  TxnRequest,
} from '../../proto/generated/messages.ts'
import { ROOT, type Auth } from './auth.ts'
import { AuthError } from './errors.ts'
import type { GrantedSpans } from './permissions.ts'

/**
 * Who asks, and by which state of auth that was found out; as a request's header has it in the log.
 */
export type Author = Pick<RequestHeader, 'username' | 'authRevision'>

/** Who has not said who it is. */
export const NOBODY: Author = { username: '', authRevision: 0 }

/** What is asked of the leases. */
export interface LeaseKeys {
  /**
   * Whether each key attached to one lies in a span of which `endOf` tells the end; it answers
   * undefined for a key in none.
   */
  keysAreWithin(id: bigint, endOf: (key: string) => string | undefined): boolean
}

/** What requests are judged by. */
export interface Permits {
  readonly auth: Auth
  readonly lessor: LeaseKeys
}

// Each of these throws what etcd answers to an author who may not do what it is named after. They
// are asked while auth is enabled only.

/** To manage the cluster, users and roles. A stale revision does no harm here (etcd). */
export function permitRoot(auth: Auth, { username }: Author): void {
  if (username === '') throw new AuthError('userNameEmpty')
  const user = auth.user(username)
  if (user === undefined) throw new AuthError('userNotFound')
  if (!user.roles.includes(ROOT)) throw new AuthError('permissionDenied')
}

/** To read a range, and to watch it. */
export function permitRange(
  auth: Auth,
  author: Author,
  { key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array },
): void {
  const spans = spansOf(auth, author)
  if (spans !== 'all') permitSpan(spans, 'read', key, rangeEnd)
}

/** To read each of these keys, as the index has them. */
export function permitReads(auth: Auth, author: Author, keys: readonly string[]): void {
  permitKeys(auth, author, 'read', (endOf) => keys.every((key) => endOf(key) !== undefined))
}

/**
 * To end a lease, to keep it alive, and to attach a key to it, which would let others end what is
 * not theirs: all keys that are attached must be the author's to write.
 */
export function permitLease({ auth, lessor }: Permits, author: Author, lease: bigint): void {
  permitKeys(auth, author, 'write', (endOf) => lessor.keysAreWithin(lease, endOf))
}

/** To be told of a lease: all keys that are attached must be the author's to read. */
export function permitLeaseName({ auth, lessor }: Permits, author: Author, lease: bigint): void {
  permitKeys(auth, author, 'read', (endOf) => lessor.keysAreWithin(lease, endOf))
}

/** `judged`: the leases that this author was found to be allowed, for one request. */
export function permitPut(
  permits: Permits,
  author: Author,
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

export function permitDelete(auth: Auth, author: Author, request: DeleteRangeRequest): void {
  const spans = spansOf(auth, author)
  if (spans === 'all') return
  permitSpan(spans, 'write', request.key, request.rangeEnd)
  if (request.prevKv) permitSpan(spans, 'read', request.key, request.rangeEnd)
}

/** Both branches count, whichever is taken, and those of transactions within. */
export function permitTxn(
  permits: Permits,
  author: Author,
  request: TxnRequest,
  judged: Set<bigint> = new Set(),
): void {
  for (const compare of request.compare) permitRange(permits.auth, author, compare)
  for (const op of request.success) permitOp(permits, author, op, judged)
  for (const op of request.failure) permitOp(permits, author, op, judged)
}

function permitOp(permits: Permits, author: Author, op: RequestOp, judged: Set<bigint>): void {
  if (op.requestRange !== undefined) permitRange(permits.auth, author, op.requestRange)
  if (op.requestPut !== undefined) permitPut(permits, author, op.requestPut, judged)
  if (op.requestDeleteRange !== undefined) permitDelete(permits.auth, author, op.requestDeleteRange)
  if (op.requestTxn !== undefined) permitTxn(permits, author, op.requestTxn, judged)
}

/** Without keys nothing is asked of the author, and root's revision does not count here (etcd). */
function permitKeys(
  auth: Auth,
  author: Author,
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

/** What the author may touch; throws for one who is nobody, not known, or known from before. */
function spansOf(auth: Auth, { username, authRevision }: Author): GrantedSpans | 'all' {
  if (authRevision === 0) throw new AuthError('userNameEmpty')
  if (authRevision < auth.revision) throw new AuthError('oldRevision')
  const user = auth.user(username)
  if (user === undefined) throw new AuthError('permissionDenied')
  return user.roles.includes(ROOT) ? 'all' : auth.spansOf(user)
}
