import { SILENT_LOG, ThrottledLog, type Clock, type Log, type Network } from '../../base/index.ts'
import type { ClientTls, DoorOptions, RpcEngine, ServerOptions } from '../../rpc/index.ts'
import { GrpcPeerLink, type ChannelOpener } from './grpc-peer-link.ts'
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

const serverOptions: ServerOptions = {
  receiveBytesMax: peerMessageBytesMax,
  concurrentStreamsMax: peerStreamsMax,
  // Peers are ours, and ping often to notice early that a member is gone.
  keepaliveMinTimeMs: 0,
  ...keepalive,
}

/** How members know each other, and who hears of those that do not get through. */
export interface PeerSecurity {
  /** Of the address that peers call. */
  readonly door?: DoorOptions
  /** What to show peers, and whom to trust; asked before each connection. */
  readonly tls?: (() => ClientTls) | undefined
  /** The address to call from. */
  readonly localAddress?: string | undefined
  readonly log?: Log
}

/** Members reaching each other over gRPC (proto/keelson/peer.proto). */
export function grpcNetwork(
  engine: RpcEngine,
  clock: Clock,
  { door = {}, tls, localAddress, log = SILENT_LOG }: PeerSecurity = {},
): Network {
  const throttled = new ThrottledLog(clock, log)
  const opener: ChannelOpener = {
    open: (url) =>
      engine.connect(url, {
        ...keepalive,
        ...(tls === undefined ? {} : { tls: tls() }),
        ...(localAddress === undefined ? {} : { localAddress }),
      }),
    failed: (url, reason) => throttled.warn('cannot reach a peer', { url, error: reason }, url),
  }
  return {
    serve: async (urls, handler) => {
      const server = engine.createServer(peerServices(handler), { ...serverOptions, ...door })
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
