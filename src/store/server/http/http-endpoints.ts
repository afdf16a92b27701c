import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { errorText, type Log } from '../../../base/index.ts'
import type { JsonGateway } from '../gateway/index.ts'
import { admit, isKnownHost, isKnownOrigin, refuseName, type HttpAccessPolicy } from './access.ts'
import { notFound, onlyGet, text, type MemberHttpResponse } from './answer.ts'
import type { DebugPages } from './debug-pages.ts'
import { IdleCloser } from './idle-closer.ts'
import { answer, type HttpRouteSources } from './routes.ts'

/** An idle connection is closed after this time. */
const IDLE_MS = 60_000
/** TCP keepalive probes start after this much silence. */
const KEEPALIVE_MS = 30_000

const GATEWAY = '/v3/'
/** The prefix that clients of etcd before 3.4 use. */
const FORMER_GATEWAY = '/v3beta/'

const ORIGIN_REFUSED =
  'HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-type: text/plain\r\n\r\n' +
  'This origin is not allowed. List allowed origins with --cors.\n'

/** What an `HttpEndpoints` serves. */
export interface HttpEndpointsOptions extends HttpRouteSources {
  readonly log: Log
  /** Absent if the gateway is disabled. */
  readonly gateway?: JsonGateway
  /** Absent if access is unrestricted. */
  readonly access?: HttpAccessPolicy
  readonly debug?: DebugPages
}

/** Serves HTTP/1 on connections that a listener has accepted. */
export class HttpEndpoints {
  readonly #target: HttpEndpointsOptions
  readonly #server = createServer({ keepAliveTimeout: 0 })
  readonly #open = new Map<Duplex, IdleCloser>()
  #closed = false

  constructor(target: HttpEndpointsOptions) {
    this.#target = target
    this.#server.on('request', (request, response) => this.#serve(request, response))
    this.#server.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head))
  }

  /** Takes over a connection. */
  readonly accept = (socket: Duplex): void => {
    if (this.#closed) return void socket.destroy()
    this.#open.set(socket, new IdleCloser(socket, IDLE_MS))
    socket.once('close', () => this.#open.delete(socket))
    if (socket instanceof Socket) socket.setKeepAlive(true, KEEPALIVE_MS)
    this.#server.emit('connection', socket)
    socket.resume()
  }

  /** Closes all connections, including those with requests in progress. */
  close(): void {
    this.#closed = true
    for (const socket of this.#open.keys()) socket.destroy()
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const idle = this.#open.get(request.socket)
    idle?.begin()
    response.once('close', () => idle?.end())
    this.#answer(request, response).catch((error: unknown) => {
      const fields = { error: errorText(error) }
      this.#target.log.error('an HTTP request failed with an unexpected error', fields)
      response.destroy()
    })
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { access, debug, gateway } = this.#target
    const refused = access === undefined ? undefined : admit(access, request, response)
    if (refused !== undefined) return send(response, refused)
    const url = urlOf(request)
    if (url === undefined) return send(response, text(400, '400 Bad Request\n'))
    const path = gatewayPath(url)
    if (path !== undefined) {
      if (gateway === undefined) return send(response, notFound())
      const named = access === undefined ? undefined : refuseName(access, request)
      if (named !== undefined) return send(response, named)
      return gateway.answer(path, request, response)
    }
    const gone = new AbortController()
    response.once('close', () => gone.abort())
    const page = debug?.get(url.pathname)
    if (page !== undefined && request.method !== 'GET') return send(response, onlyGet())
    const result =
      page === undefined
        ? await answer(this.#target, request.method ?? '', url, gone.signal)
        : await page(url, response, gone.signal)
    if (result !== undefined) send(response, result)
  }

  /**
   * Only websocket upgrades are accepted. Any other offer, such as curl's h2c, is ignored. Node has
   * already detached the socket, so the request is replayed without its upgrade headers.
   */
  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { access, gateway } = this.#target
    const url = urlOf(request)
    const path = url === undefined ? undefined : gatewayPath(url)
    const isSocket = request.headers.upgrade?.toLowerCase() === 'websocket'
    const isFree = access === undefined || isKnownHost(access, request)
    if (isSocket && isFree && gateway !== undefined && path !== undefined) {
      if (access !== undefined && !isKnownOrigin(access, request)) {
        return void socket.end(ORIGIN_REFUSED)
      }
      this.#open.get(socket)?.begin()
      return gateway.upgrade(path, request, socket, head)
    }
    const { rawHeaders } = request
    const lines = [`${request.method} ${request.url} HTTP/1.1`]
    for (let at = 0; at < rawHeaders.length; at += 2) {
      const [name = '', value = ''] = rawHeaders.slice(at, at + 2)
      if (!/^(?:connection|upgrade|http2-settings)$/i.test(name)) lines.push(`${name}: ${value}`)
    }
    socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]))
    this.#server.emit('connection', socket)
    socket.resume()
  }
}

/**
 * Parses the request URL; undefined if malformed. An endpoint with a trailing slash produces a
 * double slash, which etcd redirects and this server serves directly.
 */
function urlOf({ url = '' }: IncomingMessage): URL | undefined {
  const squeeze = (path: string): string => path.replaceAll(/\/+/g, '/')
  const target = url.startsWith('/') ? url.replace(/^[^?]*/, squeeze) : url
  return URL.canParse(target, 'http://localhost') ? new URL(target, 'http://localhost') : undefined
}

/** The path with the prefix `/v3/`; undefined if it is not a gateway path. */
function gatewayPath({ pathname }: URL): string | undefined {
  if (pathname.startsWith(GATEWAY)) return pathname
  if (!pathname.startsWith(FORMER_GATEWAY)) return undefined
  return GATEWAY + pathname.slice(FORMER_GATEWAY.length)
}

function send(response: ServerResponse, { status, type, body, allow }: MemberHttpResponse): void {
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    'x-content-type-options': 'nosniff',
    ...(allow === undefined ? {} : { allow }),
  })
  response.end(body)
}
