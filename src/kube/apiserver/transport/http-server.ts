import { createServer, ServerResponse, type IncomingMessage } from 'node:http'
import { Server as SecureServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { VERIFY_CLIENTS_OPTIONS, verifyClients } from '../../../rpc/index.ts'
import { deferred, endpointUrl, errorText, type Log } from '../../../base/index.ts'
import type { RequestHandler } from '../http/message.ts'
import { serveHttp1 } from './http1.ts'
import { peerOf } from './peer.ts'

/** Certificates as PEM. */
export interface ObjectTls {
  readonly cert: string
  readonly key: string
  /** The CA of client certificates. */
  readonly ca: string
}

/** Options of {@link serveObjects}. */
export interface ObjectServerOptions {
  /** An address to bind. Without it, connections come only through `accept`. */
  readonly at?: { readonly host: string; readonly port: number }
  /** Without TLS every client has full access, which is safe only on a private machine. */
  readonly tls: ObjectTls | undefined
  readonly log: Log
}

/** A listening API server. */
export interface ObjectServer {
  /** Empty without a bound address. */
  readonly url: string
  /** Serves a connection that was accepted elsewhere. */
  accept(socket: Socket): void
  /** Uses other certificates for new connections. Does nothing on a plain HTTP server. */
  replaceTls(tls: ObjectTls): void
  close(): Promise<void>
}

/** Longer than the idle timeouts of clients, so that the client is the one that closes. */
const IDLE_MS = 180_000
/** Go's limit on the request line and headers. Node's 16 KiB is too small for long selectors. */
const HEADER_BYTES_MAX = (1 << 20) + 4096

/** Serves the API until it is closed. Rejects if the port cannot be bound. */
export async function serveObjects(
  api: RequestHandler,
  { at, tls, log }: ObjectServerOptions,
): Promise<ObjectServer> {
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    // An unexpected error ends this request, not the process.
    serveHttp1(api, peerOf(request.socket), request, response).catch((error: unknown) => {
      log.error('cannot answer a Kubernetes API request', { error: errorText(error) })
    })
  }
  const limits = { maxHeaderSize: HEADER_BYTES_MAX }
  const secureOptions = VERIFY_CLIENTS_OPTIONS
  let ca = tls?.ca
  const server =
    tls === undefined
      ? createServer(limits, onRequest)
      : new SecureServer(
          { ...limits, ...tls, secureOptions, requestCert: true, rejectUnauthorized: false },
          onRequest,
        )
  if (server instanceof SecureServer) verifyClients(server, () => ca)
  // Without a data listener, Node's parser reads TLS sockets directly. It then drops a request
  // whose body arrives while the previous response still counts as unsent.
  server.on('secureConnection', (socket: TLSSocket) => socket.on('data', () => {}))
  server.keepAliveTimeout = IDLE_MS
  const upgraded = new Set<Socket>()
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    upgraded.add(socket)
    socket.on('error', () => {}).once('close', () => upgraded.delete(socket))
    // The handler of the upgrade reads these bytes.
    socket.pause().unshift(head)
    onRequest(request, lastAnswer(request, socket))
  })
  const listening = deferred<void>()
  server.once('error', listening.reject).once('listening', listening.resolve)
  // Node tracks connections and enforces its timeouts only after this event.
  if (at === undefined) server.emit('listening')
  else server.listen(at)
  await listening.promise
  const bound = server.address() as AddressInfo | null
  return {
    url: bound === null ? '' : endpointUrl(bound.address, bound.port, tls !== undefined),
    accept: (socket) => void server.emit('connection', socket),
    replaceTls: (next) => {
      if (server instanceof SecureServer) server.setSecureContext({ ...next, secureOptions })
      ca = next.ca
    },
    close: () => {
      const closed = deferred<void>()
      server.close(() => closed.resolve())
      server.closeAllConnections()
      for (const socket of upgraded) socket.destroy()
      return closed.promise
    },
  }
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
