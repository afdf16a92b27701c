import { assert } from '../../base/index.ts'
import type { Member } from '../member/index.ts'
import type { Init, ResponseHeader } from '../../proto/index.ts'

/** What a response header needs from the member. */
export type ResponseHeaderSource = Pick<Member, 'identity' | 'term'>

/** The header of a reply at `revision`: the one that the request wrote or read, else the latest. */
export function headerOf(member: ResponseHeaderSource, revision: number): Init<ResponseHeader> {
  const { clusterId, id: memberId } = member.identity
  // Not a spread: V8 would migrate the object's shape on its first read.
  return { clusterId, memberId, revision, raftTerm: member.term() }
}

/** The header of a reply that is not about keys, in which etcd omits the revision. */
export function headerWithoutRevision(member: ResponseHeaderSource): Init<ResponseHeader> {
  return headerOf(member, 0)
}

/** Completes the header of a state machine reply, which has only the revision. Modifies `reply`. */
export function withHeader<Reply extends { header?: Init<ResponseHeader> | undefined }>(
  member: ResponseHeaderSource,
  reply: Reply | undefined,
): Reply {
  const revision = reply?.header?.revision
  assert(
    reply !== undefined && revision !== undefined,
    'a state machine reply carries its revision',
  )
  reply.header = headerOf(member, revision)
  return reply
}
