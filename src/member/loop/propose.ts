import type { ApplyReply } from '../../state/apply/index.ts'
import { Later } from '../../base/index.ts'
import { MemberError, type Caller, type ProposedRequest } from '../api.ts'
import { LIMITS } from '../limits.ts'
import type { MemberOptions } from '../options.ts'
import { TOO_MANY_REQUESTS, type Proposals } from './proposals.ts'
import type { Quota } from '../upkeep/quota.ts'
import type { RaftLoop } from './raft-loop.ts'
import type { RequestEncoder } from './request-encoder.ts'

/** What a request passes on its way to the log. */
export interface ProposalPath {
  readonly loop: Pick<RaftLoop, 'backlog' | 'schedule' | 'writer'>
  readonly proposals: Proposals
  readonly quota: Quota
  readonly encoder: RequestEncoder
  readonly options: Pick<MemberOptions, 'maxRequestBytes'>
}

/** Queues a request for raft's next turn, or refuses it at once: then it will never be done. */
export function propose(
  { encoder, loop, options, proposals, quota }: ProposalPath,
  request: ProposedRequest,
  caller: Caller,
  author: Caller['author'],
): Later<ApplyReply> {
  // Of all that fails a log, a member outlives only this.
  if (loop.writer.stopped) {
    // A login is no write to its client, who would give up a watch for it: he is to ask another.
    const code = request.authenticate === undefined ? 'noSpace' : 'stopped'
    return Later.failed(new MemberError(code, 'the disk is full'))
  }
  if (loop.backlog > LIMITS.applyBacklogEntries || proposals.crowded) {
    return Later.failed(TOO_MANY_REQUESTS)
  }
  const refused = quota.refuse(request)
  if (refused !== undefined) return refused
  const data = encoder.encode(request, proposals.newId(), author)
  if (data.length > options.maxRequestBytes) {
    const text = `a request of ${data.length} bytes is too large`
    return Later.failed(new MemberError('requestTooLarge', text))
  }
  const applied = proposals.add(data, caller)
  loop.schedule()
  return applied
}
