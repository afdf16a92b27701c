import { Server, ServerCredentials, type ServerOptions as LibraryOptions } from '@grpc/grpc-js'
import { constants, type ServerHttp2Session } from 'node:http2'
import type { Socket } from 'node:net'
import type { RpcServer, RpcServerOptions, RpcTrafficBytes } from '../engine.ts'
import { ConnectionAcceptor } from '../listener/connection-acceptor.ts'
import type { RpcServiceTable } from '../handler.ts'
import { connectionWindowBytes, streamWindowBytes } from '../limits.ts'
import { PingEnforcer } from '../ping-enforcer.ts'
import { routesOf, type RpcRoute } from '../route.ts'
import { TrafficCount } from '../listener/traffic-count.ts'
import { asBuffer, sameBytes } from './bytes.ts'
import {
  answerUnknown,
  endAnswered,
  extendDeadlines,
  goTexts,
  http2ServersOf,
  onSession,
  pastDeadlines,
} from './insides.ts'
import { bidiCall, serverStreamCall } from './streaming-call.ts'
import { unaryCall } from './unary-call.ts'

/** A gRPC server on the library's call handling and our own sockets. */
export class GrpcJsServer implements RpcServer {
  readonly #server: Server
  readonly #inject: (socket: Socket) => void
  readonly #acceptor: ConnectionAcceptor
  readonly #sockets = new Set<Socket>()
  readonly #traffic = new TrafficCount()
  #closing: Promise<void> | undefined

  constructor(services: RpcServiceTable, options: RpcServerOptions) {
    this.#server = new Server(libraryOptions(options))
    this.#acceptor = new ConnectionAcceptor(options, (socket) => this.#accept(socket))
    for (const [path, route] of routesOf(services)) register(this.#server, path, route)
    answerUnknown(this.#server, new Set(Object.keys(services)))
    // grpc-js does not report which of several addresses is in use, so Keelson listens for it.
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure())
    this.#inject = (socket) => injector.injectConnection(socket)
    for (const http2Server of http2ServersOf(this.#server)) {
      onSession(http2Server, (session) => prepare(session, options))
      extendDeadlines(http2Server)
    }
  }

  listen(url: string): Promise<string> {
    return this.#acceptor.listen(url)
  }

  traffic(): RpcTrafficBytes {
    return this.#traffic.read()
  }

  close(graceMs: number): Promise<void> {
    this.#closing ??= this.#close(graceMs)
    return this.#closing
  }

  #accept(socket: Socket): void {
    this.#traffic.add(socket)
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    this.#inject(socket)
  }

  async #close(graceMs: number): Promise<void> {
    this.#acceptor.close()
    const cut = setTimeout(() => this.#cut(), graceMs)
    // On Node 24 the library calls back at once, although calls are still open.
    this.#server.tryShutdown(() => {})
    await Promise.all([...this.#sockets].map((one) => new Promise((end) => one.once('close', end))))
    clearTimeout(cut)
    this.#cut()
  }

  #cut(): void {
    for (const socket of this.#sockets) socket.destroy()
  }
}

function libraryOptions(options: RpcServerOptions): LibraryOptions {
  return {
    'grpc.max_receive_message_length': options.receiveBytesMax,
    'grpc.max_concurrent_streams': options.concurrentStreamsMax,
    'grpc.keepalive_time_ms': options.keepaliveIntervalMs,
    'grpc.keepalive_timeout_ms': options.keepaliveTimeoutMs,
    // Channelz keeps a record per call and per connection, and nothing reads them.
    'grpc.enable_channelz': 0,
    interceptors: [goTexts, endAnswered, pastDeadlines],
  }
}

function prepare(session: ServerHttp2Session, options: RpcServerOptions): void {
  session.settings({ initialWindowSize: streamWindowBytes })
  session.setLocalWindowSize(connectionWindowBytes)
  policePings(session, new PingEnforcer(options.keepaliveMinTimeMs))
}

/** The size of a PING ack, the only frame that the server writes to an idle connection. */
const pongBytes = 17

function policePings(session: ServerHttp2Session, policy: PingEnforcer): void {
  let lastWritten = 0
  session.on('ping', () => {
    const written = session.socket?.bytesWritten ?? 0
    if (written - lastWritten > pongBytes) policy.said()
    lastWritten = written
    if (policy.allows()) return
    session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, Buffer.from('too_many_pings'))
    session.destroy()
  })
}

function register(server: Server, path: string, route: RpcRoute): void {
  const { method } = route
  switch (route.type) {
    case 'bidi':
      return void server.register(
        path,
        bidiCall(method, route.handler),
        asBuffer,
        sameBytes,
        'bidi',
      )
    case 'serverStream': {
      const call = serverStreamCall(method, route.handler)
      return void server.register(path, call, asBuffer, sameBytes, 'serverStream')
    }
    case 'unary':
      return void server.register(
        path,
        unaryCall(method, route.handler),
        asBuffer,
        sameBytes,
        'unary',
      )
  }
}
