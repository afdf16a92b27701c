import { createServer, ServerResponse, type IncomingMessage } from 'node:http'
import { Server as SecureServer } from 'node:https'
import type { AddressInfo, Server, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { deferred, endpointUrl, errorText, type Log } from '../../../base/index.ts'
import type { ObjectApi } from '../object-api.ts'

/** Certificates as PEM. */
export interface ObjectTls {
  readonly cert: string
  readonly key: string
  /** Whoever it has signed is known by his certificate. */
  readonly ca: string
}

/** What the API needs where it listens. */
export interface ObjectServerOptions {
  /** An address, or whoever has it already and gives it up. */
  readonly at: { readonly host: string; readonly port: number } | Server
  /** Without it everybody who reaches the port may do all: for one's own machine only. */
  readonly tls: ObjectTls | undefined
  readonly log: Log
}

/** Where the API listens. */
export interface ObjectServer {
  readonly url: string
  /** Serves a connection that was accepted before this server took over the port. */
  accept(socket: Socket): void
  /** Uses other certificates for new connections. Does nothing on a plain HTTP server. */
  replaceTls(tls: ObjectTls): void
  close(): Promise<void>
}

/** Longer than clients keep a connection that they do not use: theirs is to close it. */
const IDLE_MS = 180_000
/** Go's limit on the request line and headers. Node's 16 KiB is too small for long selectors. */
const HEADER_BYTES_MAX = (1 << 20) + 4096

/** Serves the API until it is closed; rejects when the port cannot be had. */
export async function serveObjects(
  api: ObjectApi,
  { at, tls, log }: ObjectServerOptions,
): Promise<ObjectServer> {
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    // Whatever slips through ends this request, and not the process.
    api.handle(request, response).catch((error: unknown) => {
      log.error('a request for objects was not answered', { error: errorText(error) })
      response.destroy()
    })
  }
  const limits = { maxHeaderSize: HEADER_BYTES_MAX }
  const server =
    tls === undefined
      ? createServer(limits, onRequest)
      : new SecureServer(
          { ...limits, ...tls, requestCert: true, rejectUnauthorized: false },
          onRequest,
        )
  // Node reads TLS past the streams of a socket unless somebody listens to them, and then drops a
  // request whose body follows while the last answer is still counted as unsent.
  server.on('secureConnection', (socket: TLSSocket) => socket.on('data', () => {}))
  server.keepAliveTimeout = IDLE_MS
  const upgraded = new Set<Socket>()
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    upgraded.add(socket)
    socket.on('error', () => {}).once('close', () => upgraded.delete(socket))
    // Whoever is to have what comes next reads on.
    socket.pause().unshift(head)
    onRequest(request, lastAnswer(request, socket))
  })
  const listening = deferred<void>()
  server.once('error', listening.reject).listen(at, listening.resolve)
  await listening.promise
  const { address, port } = server.address() as AddressInfo
  return {
    url: endpointUrl(address, port, tls !== undefined),
    accept: (socket) => void server.emit('connection', socket),
    replaceTls: (next) => {
      if (server instanceof SecureServer) server.setSecureContext(next)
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
 * Who wants to speak another protocol from now on is answered by whoever speaks it, or is refused.
 * Node has let go of his connection, so there is no answer after that.
 */
function lastAnswer(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  return response.once('finish', () => socket.destroySoon())
}
