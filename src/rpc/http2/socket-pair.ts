import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { RpcChannel, RpcServerOptions } from '../engine.ts'
import type { RpcServiceTable } from '../handler.ts'
import { RpcBufferBudget } from '../held-bytes.ts'
import { InputReadScheduler } from '../listener/input-read-scheduler.ts'
import { routesOf } from '../route.ts'
import { Http2Channel } from './client/http2-channel.ts'
import { Http2ServerConnection } from './server/server-connection.ts'

/** The kernel reports the death of the other process, and a slow one must not be disconnected. */
const NO_PINGS = { keepaliveIntervalMs: Infinity, keepaliveTimeoutMs: Infinity }

/** Options of {@link serveSocketPair}. */
export interface SocketPairOptions extends Pick<RpcServerOptions, 'receiveBytesMax'> {
  /** Whether the calls bypass authentication and authorization. */
  readonly isTrusted: boolean
}

/**
 * Serves gRPC on one end of a socket pair until it closes. A pair has no address, so only the
 * process that was given the other end can call.
 */
export function serveSocketPair(
  socket: Duplex,
  services: RpcServiceTable,
  { receiveBytesMax, isTrusted }: SocketPairOptions,
): void {
  const limits = { receiveBytesMax, concurrentStreamsMax: 2 ** 32 - 1, keepaliveMinTimeMs: 0 }
  const connection = new Http2ServerConnection(socket, {
    routes: routesOf(services),
    services: new Set(Object.keys(services)),
    options: { ...limits, ...NO_PINGS },
    held: new RpcBufferBudget(Infinity),
    heads: { bytes: 0 },
    reads: new InputReadScheduler(),
    isTrusted,
  })
  socket.once('close', () => connection.close())
}

/** The client of {@link serveSocketPair}. It cannot reconnect once the socket has closed. */
export function socketPairChannel(socket: Socket): RpcChannel {
  let isUsed = false
  return new Http2Channel('unix:pair', NO_PINGS, (ready) => {
    if (isUsed) {
      socket.destroy()
      return new Socket().destroy(new Error('the socket pair is closed'))
    }
    isUsed = true
    process.nextTick(ready)
    return socket
  })
}
