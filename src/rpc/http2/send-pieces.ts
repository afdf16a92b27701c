import type { EncodedPieces } from '../encoded-pieces.ts'
import { RpcError } from '../status.ts'
import type { FrameConnection } from './frame-connection.ts'
import type { ServerCall } from './server/server-call.ts'

/** Sends a reply in pieces, pulling them no faster than the peer reads. */
export async function sendPieces(
  connection: FrameConnection<ServerCall>,
  call: ServerCall,
  { length, pieces }: EncodedPieces<unknown>,
): Promise<void> {
  const { flow } = connection
  flow.beginMessage(call, length)
  let unsent = length
  call.inMessage = unsent > 0
  try {
    for await (const piece of pieces) {
      flow.bytes(call, piece)
      unsent -= piece.length
      call.inMessage = unsent > 0
      await call.drained()
      if (call.ended || call.closed) return
    }
  } catch (error) {
    // Trailers cannot follow part of a message. Go reads CANCEL as its own deadline.
    const isLate = error instanceof RpcError && error.code === 'DeadlineExceeded'
    connection.reset(call, isLate ? 'cancel' : 'internalError')
    throw error
  }
}
