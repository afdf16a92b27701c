import { concatBytes } from '../../../base/index.ts'
import { codec, type EntryTime } from '../../../proto/index.ts'
import type { RaftProposal } from '../../raft/core/index.ts'

const timeCodec = codec('keelson.past.TimedEntry')

/**
 * Adds the leader's time to the first request of a batch. The entries after it share that time.
 * Protobuf merges concatenated messages, so the request is not decoded.
 */
export function withEntryTime(
  proposals: readonly RaftProposal[],
  time: EntryTime,
): readonly RaftProposal[] {
  const at = proposals.findIndex(({ type }) => type === 'normal')
  const first = proposals[at]
  if (first === undefined) return proposals
  const data = concatBytes([first.data, timeCodec.encode({ time })])
  return proposals.with(at, { type: 'normal', data })
}
