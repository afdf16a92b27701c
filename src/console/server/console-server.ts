import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { errorText } from '../../base/index.ts'
import { ROUTES, type ConsoleErrorBody, type ConsoleSessionInfo } from '../protocol/index.ts'
import { CallError } from './call.ts'
import { checkHost, checkOrigin, SECURITY_HEADERS } from './http/guards.ts'
import { HttpRefusal, readBody, sendJson } from './http/messages.ts'
import { sendPageFile } from './http/page-files.ts'
import { proxyKube } from './kube/proxy.ts'
import type { ConsoleOptions } from './options.ts'
import { ConsoleSessions, type OpenConsoleSession } from './session/console-sessions.ts'
import { ConsoleAuthenticator } from './session/console-authenticator.ts'
import { ConsoleWebSocketServer } from './console-web-socket-server.ts'

const CONNECTIONS_MAX = 1024
const CREDENTIALS_BYTES_MAX = 32 << 10
const TIMEOUTS = { headersTimeout: 10_000, requestTimeout: 60_000 }
/** Ends the calls of a browser that has vanished. */
const KEEPALIVE_MS = 60_000

/** The console's HTTP server. Its caller listens, and does TLS. */
export class ConsoleServer {
  readonly #options: ConsoleOptions
  readonly #sessions: ConsoleSessions
  readonly #signIn: ConsoleAuthenticator
  readonly #sockets: ConsoleWebSocketServer
  readonly #http: Server
  readonly #connections = new Set<Socket>()

  constructor(options: ConsoleOptions) {
    this.#options = options
    this.#sessions = new ConsoleSessions(options.clock)
    this.#signIn = new ConsoleAuthenticator(options)
    this.#sockets = new ConsoleWebSocketServer(this.#sessions, options.clock)
    this.#http = createServer(TIMEOUTS, (request, response) => {
      this.#answer(request, response).catch((error: unknown) => refuse(request, response, error))
    })
    this.#http.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head))
    // Node enforces the timeouts only after this event.
    this.#http.emit('listening')
  }

  /** Serves a connection, which may be paused. */
  accept(socket: Socket): void {
    if (socket.destroyed || this.#connections.size >= CONNECTIONS_MAX) return void socket.destroy()
    this.#connections.add(socket)
    socket.on('error', () => {}).once('close', () => this.#connections.delete(socket))
    this.#http.emit('connection', socket.setKeepAlive(true, KEEPALIVE_MS))
    socket.resume()
  }

  /** Ends all connections and sessions. */
  close(): void {
    for (const socket of this.#connections) socket.destroy()
    this.#sessions.endAll()
    this.#http.close()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value)
    checkHost(request)
    const { url = '', method } = request
    const [path = ''] = url.split('?')
    const isCall = path === ROUTES.session || path.startsWith(`${ROUTES.kube}/`)
    // Another site may link to the page.
    if (!isCall && (method === 'GET' || method === 'HEAD')) return sendPageFile(path, response)
    checkOrigin(request)
    if (isCall && path !== ROUTES.session) return this.#proxy(request, response)
    if (isCall && method === 'GET') return sendJson(response, 200, await this.#signIn.ways())
    if (isCall && method === 'POST') return sendJson(response, 200, await this.#open(request))
    if (!isCall || method !== 'DELETE') throw new HttpRefusal(405, `${method} is not allowed`)
    this.#sessionOf(request).end()
    response.writeHead(204).end()
  }

  async #open(request: IncomingMessage): Promise<ConsoleSessionInfo> {
    const address = request.socket.remoteAddress ?? ''
    const body = await readBody(request.iterator({ destroyOnReturn: false }), CREDENTIALS_BYTES_MAX)
    const rights = await this.#signIn.rightsOf(String(body), address)
    const token = this.#sessions.open(rights)
    const { via, user, store, kube, local } = rights
    this.#options.log.info('signed in to the console', { user, via, 'remote-addr': address })
    const hasStore = store !== undefined
    return { token, user, hasStore, hasKube: kube !== undefined, hasLocal: local !== undefined }
  }

  async #proxy(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { kube, signal } = this.#sessionOf(request)
    if (kube === undefined) {
      throw new HttpRefusal(403, 'this session has no access to the Kubernetes API')
    }
    const ending = new AbortController()
    const end = (): void => {
      signal.removeEventListener('abort', end)
      ending.abort()
    }
    signal.addEventListener('abort', end)
    response.once('close', end)
    const path = (request.url ?? '').slice(ROUTES.kube.length)
    await proxyKube(kube, path, request, response, ending.signal)
  }

  #sessionOf({ headers }: IncomingMessage): OpenConsoleSession {
    const session = this.#sessions.find(
      /^Bearer (.+)$/.exec(headers.authorization ?? '')?.[1] ?? '',
    )
    if (session === undefined) throw new HttpRefusal(401, 'sign in first')
    return session
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    try {
      checkHost(request)
      checkOrigin(request)
      if (request.url !== ROUTES.socket) throw new HttpRefusal(404, 'not found')
    } catch (error) {
      const lines = [
        `HTTP/1.1 ${statusOf(error)} Refused`,
        'connection: close',
        'content-length: 0',
      ]
      return void socket.end(`${lines.join('\r\n')}\r\n\r\n`, () => socket.destroy())
    }
    this.#sockets.accept(request, socket, head)
  }
}

function refuse(request: IncomingMessage, response: ServerResponse, error: unknown): void {
  if (response.headersSent) return void response.destroy()
  // Discards the rest of a body that is too large, so that the client gets to read the refusal.
  request.resume()
  sendJson(response, statusOf(error), { message: errorText(error) } satisfies ConsoleErrorBody)
}

/** Any other error comes from the store or the Kubernetes API. */
function statusOf(error: unknown): number {
  if (error instanceof HttpRefusal) return error.status
  return error instanceof CallError ? 400 : 502
}
