import { EMPTY_BYTES } from '../../../base/index.ts'
import { NOBODY } from '../../../store/raft/core/index.ts'
import type { Entry, MemberId, RaftStorageWrite } from '../../../store/raft/core/index.ts'

/** The initial log of a new cluster, the same on all members, as etcd bootstraps it. */
export function bootstrapWrite(ids: readonly MemberId[]): RaftStorageWrite {
  const entries = ids.map((id, at): Entry => {
    const change = { transition: 'auto', steps: [{ type: 'addVoter', id }] } as const
    return { type: 'conf', index: at + 1, term: 1, change, data: EMPTY_BYTES }
  })
  const hardState = { term: 1, vote: NOBODY, commit: ids.length }
  return { entries, hardState, snapshot: undefined, replies: [] }
}
