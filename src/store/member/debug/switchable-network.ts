import {
  NetworkError,
  type MemberNetwork,
  type RaftPeerHandler,
  type RaftPeerLink,
} from '../../../base/index.ts'

/** A network that can be disconnected, for fault tests. */
export interface SwitchableNetwork extends MemberNetwork {
  /** While cut, nothing comes in and nothing goes out. */
  cut(isCut: boolean): void
  isCut(): boolean
}

/** Wraps a member's network. It starts connected. */
export function switchable(network: MemberNetwork): SwitchableNetwork {
  let isCut = false
  const refuse = (): void => {
    if (isCut) throw new NetworkError('unreachable', 'this member is isolated by command')
  }
  return {
    cut: (cut) => {
      isCut = cut
    },
    isCut: () => isCut,
    serve: (urls, handler) => network.serve(urls, guarded(handler)),
    connect: (urls, onState, onFrame) =>
      guardedLink(
        network.connect(urls, onState, (frame) => {
          if (!isCut) onFrame?.(frame)
        }),
      ),
  }

  function guarded(handler: RaftPeerHandler): RaftPeerHandler {
    return {
      onFrame: (frame, answer) => {
        if (!isCut) handler.onFrame(frame, answer && ((reply) => !isCut && answer(reply)))
      },
      onCall: async (method, body, signal) => {
        refuse()
        return handler.onCall(method, body, signal)
      },
      onUpload: async (method, chunks, signal) => {
        refuse()
        return handler.onUpload(method, chunks, signal)
      },
    }
  }

  function guardedLink(link: RaftPeerLink): RaftPeerLink {
    return {
      post: (frame) => !isCut && link.post(frame),
      call: async (method, body, signal) => {
        refuse()
        return link.call(method, body, signal)
      },
      upload: async (method, chunks, signal) => {
        refuse()
        return link.upload(method, chunks, signal)
      },
      retryNow: () => link.retryNow?.(),
      close: () => link.close(),
    }
  }
}
