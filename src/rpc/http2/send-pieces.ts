import type { EncodedPieces } from '../encoded-pieces.ts'
import type { Connection } from './connection.ts'
import type { ServerCall } from './server/server-call.ts'

/** Sends a reply that comes in pieces, and takes them no faster than the peer does. */
export async function sendPieces(
  connection: Connection<ServerCall>,
  call: ServerCall,
  { length, pieces }: EncodedPieces<unknown>,
): Promise<void> {
  const { flow } = connection
  flow.beginMessage(call, length)
  try {
    for await (const piece of pieces) {
      flow.bytes(call, piece)
      await call.drained()
      if (call.ended || call.closed) return
    }
  } catch (error) {
    // Nothing but its break says of a message that has begun that it does not go on.
    connection.reset(call, 'internalError')
    throw error
  }
}
