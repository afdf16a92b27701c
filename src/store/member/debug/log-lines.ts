import type { Entry } from '../../raft/core/index.ts'
import { encodeConfChange } from '../../raft/log/index.ts'

/**
 * Formats a committed entry as a JSON line for external checkers: index, term, type, and the
 * payload (etcd's InternalRaftRequest, or raftpb's ConfChangeV2) in base64.
 */
export function logLine(entry: Entry): string {
  const data = entry.type === 'normal' ? entry.data : encodeConfChange(entry.change, entry.data)
  const { index, term, type } = entry
  return JSON.stringify({ index, term, type, data: Buffer.from(data).toString('base64') })
}
