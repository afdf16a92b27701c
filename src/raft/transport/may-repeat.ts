import { decodeEnvelope, unpackMessages } from './peer-envelope.ts'
import { decodeMessage } from './raft-wire.ts'

/**
 * Whether raft would stand it if a frame came once more, and late, which no link of ours does: all
 * but requests on their way to the leader, which would be done twice.
 */
export function mayRepeat(frame: Uint8Array): boolean {
  const messages = unpackMessages(decodeEnvelope(frame).payload)
  return messages.every((message) => decodeMessage(message).type !== 'propose')
}
