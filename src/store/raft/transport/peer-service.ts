import type { RaftPeerHandler, RaftPeerFrameSender } from '../../../base/index.ts'
import type { UploadChunk } from '../../../proto/index.ts'
import type { RpcServiceTable } from '../../../rpc/index.ts'
import { TransportError } from './errors.ts'
import { linkQueueBytesMax } from './limits.ts'
import { refusal } from './network-errors.ts'

/** The gRPC services of a member's peer listener. They pass everything to `handler`. */
export function peerServices(handler: RaftPeerHandler): RpcServiceTable {
  return {
    'keelson.peer.Peer': {
      Stream: async (frames, replies, call) => {
        // The greeting: it tells the caller that its frames are being read.
        replies.send({})
        const answer: RaftPeerFrameSender = (body) => {
          const queued = replies.queuedBytes
          const isFull = queued > 0 && queued + body.length > linkQueueBytesMax
          if (isFull || call.aborted) return false
          replies.send({ body })
          return true
        }
        for await (const frame of frames) deliver(handler, frame.body, answer)
      },
      Call: async ({ method, body }, { signal }) => {
        try {
          return { body: await handler.onCall(method, body, signal) }
        } catch (error) {
          throw refusal(error)
        }
      },
      Upload: async (pieces, replies, { signal }) => {
        try {
          const iterator = pieces[Symbol.asyncIterator]()
          const first = await iterator.next()
          if (first.done === true)
            throw new TransportError('malformed', 'a peer sent an empty upload')
          const chunks = bodies(first.value, iterator)
          replies.send({ body: await handler.onUpload(first.value.method, chunks, signal) })
        } catch (error) {
          throw refusal(error)
        }
      },
    },
  }
}

// A frame has no reply, so an error of its handler is a bug and must end the process. The engine
// would turn it into a status and continue.
function deliver(handler: RaftPeerHandler, frame: Uint8Array, answer: RaftPeerFrameSender): void {
  try {
    handler.onFrame(frame, answer)
  } catch (error) {
    queueMicrotask(() => {
      throw error
    })
  }
}

async function* bodies(
  first: UploadChunk,
  rest: AsyncIterator<UploadChunk>,
): AsyncGenerator<Uint8Array, void, void> {
  yield first.body
  for (;;) {
    const next = await rest.next()
    if (next.done === true) return
    yield next.value.body
  }
}
