import {
  SILENT_LOG,
  ThrottledLog,
  type Clock,
  type Log,
  type MemberNetwork,
} from '../../../base/index.ts'
import type {
  RpcClientTls,
  AcceptorOptions,
  RpcEngine,
  RpcServerOptions,
} from '../../../rpc/index.ts'
import { GrpcPeerLink, type PeerChannelOpener } from './grpc-peer-link.ts'
import {
  linkKeepaliveMs,
  linkKeepaliveTimeoutMs,
  peerMessageBytesMax,
  peerStreamsMax,
} from './limits.ts'
import { peerServices } from './peer-service.ts'

const keepalive = {
  keepaliveIntervalMs: linkKeepaliveMs,
  keepaliveTimeoutMs: linkKeepaliveTimeoutMs,
}

const serverOptions: RpcServerOptions = {
  receiveBytesMax: peerMessageBytesMax,
  concurrentStreamsMax: peerStreamsMax,
  // Peers are trusted, and ping often to detect a failed member early.
  keepaliveMinTimeMs: 0,
  ...keepalive,
}

/** How members authenticate each other, and where failed connections are logged. */
export interface RaftPeerTlsOptions {
  /** Options of the peer listener. */
  readonly acceptor?: AcceptorOptions
  /** The certificate to present and the CAs to trust; called before each connection. */
  readonly tls?: (() => RpcClientTls) | undefined
  /** The local address of outgoing connections. */
  readonly localAddress?: string | undefined
  readonly log?: Log
}

/** The Network between members, over gRPC (proto/keelson/peer.proto). */
export function grpcNetwork(
  engine: RpcEngine,
  clock: Clock,
  { acceptor = {}, tls, localAddress, log = SILENT_LOG }: RaftPeerTlsOptions = {},
): MemberNetwork {
  const throttled = new ThrottledLog(clock, log)
  const opener: PeerChannelOpener = {
    open: (url) =>
      engine.connect(url, {
        ...keepalive,
        // An old address does no harm, since a member refuses what is meant for another.
        staleAddressMs: Infinity,
        ...(tls === undefined ? {} : { tls: tls() }),
        ...(localAddress === undefined ? {} : { localAddress }),
      }),
    failed: (url, reason) => throttled.warn('cannot reach a peer', { url, error: reason }, url),
  }
  return {
    serve: async (urls, handler) => {
      const server = engine.createServer(peerServices(handler), { ...serverOptions, ...acceptor })
      try {
        for (const url of urls) await server.listen(url)
      } catch (error) {
        await server.close(0)
        throw error
      }
      return { close: () => server.close(0) }
    },
    connect: (urls, onState, onFrame) => new GrpcPeerLink(opener, clock, urls, onState, onFrame),
  }
}
