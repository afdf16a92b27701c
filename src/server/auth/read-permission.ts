import { AuthError, permitRange, permitTxn } from '../../state/auth/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import type { TxnRequest } from '../../proto/index.ts'
import { authorOf } from './callers.ts'

/** Throws unless the caller may read these keys, as things are at this moment. */
export function checkReader(
  { auth }: Pick<Member, 'auth'>,
  call: Caller,
  range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array },
): void {
  if (!auth.enabled) return
  permitRange(auth, authorOf(call), range)
  checkRevision(auth.revision, call)
}

/** The same for all that a transaction reads, or would read. */
export function checkTxnReader(
  member: Pick<Member, 'auth' | 'lessor'>,
  call: Caller,
  request: TxnRequest,
): void {
  if (!member.auth.enabled) return
  permitTxn(member, authorOf(call), request)
  checkRevision(member.auth.revision, call)
}

/**
 * A member that lags may still know of permissions that its caller, who brings a newer token, has
 * lost since (etcd).
 */
function checkRevision(revision: number, call: Caller): void {
  const { authRevision } = authorOf(call)
  if (authRevision !== 0 && authRevision !== revision) throw new AuthError('oldRevision')
}
