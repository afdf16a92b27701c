import { AuthError, permitRange, permitTxn } from '../../state/auth/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import type { TxnRequest } from '../../../proto/index.ts'
import { authorOf } from './authenticator.ts'

/** Throws unless the caller currently has read permission for the range. */
export function checkReader(
  { auth }: Pick<Member, 'auth'>,
  call: Caller,
  range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array },
): void {
  if (!auth.enabled) return
  permitRange(auth, authorOf(call), range)
  checkRevision(auth.revision, call)
}

/** Throws unless the caller may read every key in a transaction, in either branch. */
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
 * As in etcd, the auth revisions must match: a lagging member may still hold permissions that were
 * revoked before the caller's token was issued.
 */
function checkRevision(revision: number, call: Caller): void {
  const { authRevision } = authorOf(call)
  if (authRevision !== 0 && authRevision !== revision) throw new AuthError('oldRevision')
}
