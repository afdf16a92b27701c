import { createServer, ServerResponse, type IncomingMessage, type Server } from 'node:http'
import { Server as SecureServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { OpenTlsConnections, VERIFY_CLIENTS_OPTIONS, verifyClients } from '../../../rpc/index.ts'
import { endpointUrl, errorText, type Log } from '../../../base/index.ts'
import type { ApiRequestHandler } from '../http/message.ts'
import { serveHttp1 } from './http1.ts'
import { http2Server } from './http2.ts'
import { peerOf } from './peer.ts'

/** Certificates as PEM. */
export interface ApiServerTls {
  readonly cert: string
  readonly key: string
  /** The CA of client certificates. */
  readonly ca: string
}

/** Options of {@link serveObjects}. */
export interface ApiHttpServerOptions {
  /** An address to bind. Without it, connections come only through `accept`. */
  readonly at?: { readonly host: string; readonly port: number }
  /** Without TLS every client has full access, which is safe only on a private machine. */
  readonly tls: ApiServerTls | undefined
  readonly log: Log
}

/** A listening API server. */
export interface ApiHttpServer {
  /** Empty without a bound address. */
  readonly url: string
  /** Serves a connection that was accepted elsewhere. */
  accept(socket: Socket): void
  /**
   * Uses other certificates for new connections, and closes those whose CA or token is no longer
   * valid. Does nothing on a plain HTTP server.
   */
  replaceTls(tls: ApiServerTls): void
  close(): Promise<void>
}

/** Longer than the idle timeouts of clients, so that the client is the one that closes. */
const IDLE_MS = 180_000
/** Go's limit on the request line and headers. Node's 16 KiB is too small for long selectors. */
const HEADER_BYTES_MAX = (1 << 20) + 4096
/** TCP probes find a client that has vanished, whose idle watches would stay open otherwise. */
const PROBE_AFTER_MS = 30_000

/**
 * Serves the API until it is closed: HTTP/2 and HTTP/1.1 over TLS, or plain HTTP/1.1. Rejects if
 * the port cannot be bound.
 */
export async function serveObjects(
  api: ApiRequestHandler,
  { at, tls, log }: ApiHttpServerOptions,
): Promise<ApiHttpServer> {
  // An unexpected error ends its request, not the process.
  const onError = (error: unknown): void => {
    log.error('cannot answer a Kubernetes API request', { error: errorText(error) })
  }
  const secure = tls && secureServer(tls, api.access, http2Server(api, IDLE_MS, onError))
  const server = secure?.server ?? createServer({ maxHeaderSize: HEADER_BYTES_MAX })
  handleHttp1(server, (request, response) => {
    serveHttp1(api, peerOf(request.socket), request, response).catch(onError)
  })
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket.setNoDelay().setKeepAlive(true, PROBE_AFTER_MS))
    socket.once('close', () => sockets.delete(socket))
  })
  const bound = await listen(server, at)
  return {
    url: bound === null ? '' : endpointUrl(bound.address, bound.port, tls !== undefined),
    accept: (socket) => void server.emit('connection', socket),
    replaceTls: (next) => secure?.replaceTls(next),
    close: () => {
      const closed = Promise.withResolvers<void>()
      secure?.stop?.()
      server.close(() => closed.resolve())
      server.closeAllConnections()
      for (const socket of sockets) socket.destroy()
      return closed.promise
    },
  }
}

/** An HTTPS server that passes a connection to `http2` if its client chooses that by ALPN. */
function secureServer(
  tls: ApiServerTls,
  access: ApiRequestHandler['access'],
  http2: (socket: Socket) => void,
): Pick<ApiHttpServer, 'replaceTls'> & {
  readonly server: Server
  readonly stop?: (() => void) | undefined
} {
  const secureOptions = VERIFY_CLIENTS_OPTIONS
  const server = new SecureServer({
    ...tls,
    secureOptions,
    requestCert: true,
    rejectUnauthorized: false,
    ALPNProtocols: ['h2', 'http/1.1'],
    maxHeaderSize: HEADER_BYTES_MAX,
  })
  const clients = new OpenTlsConnections(tls.ca)
  const closeEnded = (): void => {
    for (const socket of clients.sockets) {
      if (socket.destroyed) continue
      void access?.hasEnded(peerOf(socket)).then((hasEnded) => hasEnded && socket.destroy())
    }
  }
  const http1 = server.listeners('secureConnection')
  server.removeAllListeners('secureConnection').on('secureConnection', (socket: TLSSocket) => {
    if (!clients.add(socket)) return
    if (socket.alpnProtocol === 'h2') return http2(socket)
    for (const listener of http1) listener.call(server, socket)
    // Without a data listener, Node's parser reads TLS sockets directly. It then drops a request
    // whose body arrives while the previous response still counts as unsent.
    socket.on('data', () => {})
  })
  let { ca } = tls
  verifyClients(server, () => ca)
  const replaceTls = (next: ApiServerTls): void => {
    server.setSecureContext({ ...next, secureOptions })
    if (ca === next.ca) return
    ca = next.ca
    clients.setCa(ca)
    closeEnded()
  }
  return { server, replaceTls, stop: access?.onChange(closeEnded) }
}

function handleHttp1(
  server: Server,
  onRequest: (request: IncomingMessage, response: ServerResponse) => void,
): void {
  server.keepAliveTimeout = IDLE_MS
  server.on('request', onRequest)
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    socket.on('error', () => {})
    // The handler of the upgrade reads these bytes.
    socket.pause().unshift(head)
    onRequest(request, lastAnswer(request, socket))
  })
}

async function listen(server: Server, at: ApiHttpServerOptions['at']): Promise<AddressInfo | null> {
  const listening = Promise.withResolvers<void>()
  server.once('error', listening.reject).once('listening', listening.resolve)
  // Node tracks connections and enforces its timeouts only after this event.
  if (at === undefined) server.emit('listening')
  else server.listen(at)
  await listening.promise
  return server.address() as AddressInfo | null
}

/**
 * The response to an upgrade request. Node has detached the socket from its HTTP parser, so the
 * connection closes after this response.
 */
function lastAnswer(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  return response.once('finish', () => socket.destroySoon())
}
