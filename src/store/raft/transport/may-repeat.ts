import { decodeEnvelope, unpackMessages } from './peer-envelope.ts'
import { decodeMessage } from './raft-wire.ts'

/**
 * Whether raft tolerates a late duplicate of this frame. It does unless the frame forwards
 * proposals, which would be applied twice. Only the simulator duplicates frames; real links never
 * do.
 */
export function mayRepeat(frame: Uint8Array): boolean {
  const messages = unpackMessages(decodeEnvelope(frame).payload)
  return messages.every((message) => decodeMessage(message).type !== 'propose')
}
