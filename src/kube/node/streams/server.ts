import { once } from 'node:events'
import { STATUS_CODES, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { errorText } from '../../../base/index.ts'
import { OpenTlsConnections, VERIFY_CLIENTS_OPTIONS } from '../../../rpc/index.ts'
import type { RevocationData } from '../../api/objects/revocations.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { HttpError, type AgentApiSources, type KubeletStatsHandler } from './agent-api.ts'
import { authorize } from './authorize.ts'
import { ContainerLogsHandler } from './container-logs-handler.ts'
import { showsRevoked } from './revoked-callers.ts'
import { joinStream, prepareStream } from './runtime-streams.ts'

/** TCP probes find an API server that has vanished under an idle stream. */
const PROBE_AFTER_MS = 30_000
/** Go's limit. The arguments of `exec` are in the URL, and may be a whole script. */
const HEADER_BYTES_MAX = (1 << 20) + 4096
const STREAMS = new Set(['exec', 'attach', 'portForward'])

/** Options of {@link serveAgentApi}. */
export interface AgentApiOptions extends AgentApiSources {
  readonly nodeName: string
  readonly address: string
  readonly port: number
  /** Answers `/stats/...` and `/metrics/...`. */
  readonly stats: KubeletStatsHandler
  /** Answers `/observations/POD-UID` with JSON. A POST brings a refusal of the API server. */
  readonly observations?: (podUid: string, refusal: string | undefined) => Promise<object>
  /** The JSON at `/configz`. */
  readonly configz?: object
  /** As PEM. `ca` verifies the clients. Handshakes fail while there is no certificate. */
  readonly tls: { readonly ca: string; readonly cert?: string; readonly key?: string }
  /** Answers `POST /csi/...` with JSON. Rejects with `HttpError`. */
  readonly callDriver?: (steps: readonly string[], request: IncomingMessage) => Promise<object>
  /** Answers `POST /volume-backups` in the same way. */
  readonly volumeBackups?: (request: IncomingMessage) => Promise<object>
  /** Takes over the connection of an upgrade at `/volume-backups/JOB`. */
  readonly backupRelay?: (job: string, socket: Duplex) => Promise<void>
  /** Answers `POST /volume-points` in the same way. */
  readonly volumePoints?: (request: IncomingMessage) => Promise<object>
  /** Answers `POST /volume-transfers`, which other nodes call. It checks its callers itself. */
  readonly volumeTransfers?: (request: IncomingMessage, response: ServerResponse) => Promise<void>
  /** Registers a listener for new serving certificates and CAs, which later connections get. */
  readonly onCertificate?: ((listener: (tls: AgentApiOptions['tls']) => void) => void) | undefined
  /** Gets the function that serves a connection which did not come through the port. */
  readonly onServing?: ((serve: (socket: Socket) => void) => void) | undefined
  /** Registers a listener for the cluster's revocations. */
  readonly onRevocations?: (listener: (data: RevocationData | undefined) => void) => void
}

/**
 * Serves the part of the kubelet's HTTPS API that API servers and Prometheus call, until the
 * signal aborts. Resolves with the port once it listens, or rejects if that is taken.
 */
export async function serveAgentApi(
  deps: KubeClientDeps,
  options: AgentApiOptions,
): Promise<number> {
  const { address: host, port } = options
  const secureOptions = VERIFY_CLIENTS_OPTIONS
  const logs = new ContainerLogsHandler(options, deps.clock, deps.signal)
  const server = createServer({
    ...options.tls,
    secureOptions,
    requestCert: true,
    // A client without a certificate, such as Prometheus, shows a token.
    rejectUnauthorized: false,
    maxHeaderSize: HEADER_BYTES_MAX,
    // The body of one request may be a whole volume.
    requestTimeout: 0,
    headersTimeout: 60_000,
  })
  const clients = new OpenTlsConnections(options.tls.ca)
  let revocations: RevocationData | undefined
  const isRevoked = (socket: Duplex): boolean => showsRevoked(socket as TLSSocket, revocations)
  server.prependListener('secureConnection', (socket) => clients.add(socket))
  options.onCertificate?.((tls) => {
    server.setSecureContext({ ...tls, secureOptions })
    clients.setCa(tls.ca)
  })
  options.onRevocations?.((data) => {
    revocations = data
    for (const socket of clients.sockets) if (isRevoked(socket)) socket.destroy()
  })
  server.on('request', (request, response) => {
    if (isRevoked(request.socket)) return void response.writeHead(401).end('Unauthorized')
    serveRequest(deps, options, logs, request, response).catch((error: unknown) => {
      if (response.headersSent) return void response.destroy()
      response.writeHead(statusOf(error), { 'content-type': 'text/plain' }).end(errorText(error))
    })
  })
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => {}).unshift(head)
    if (isRevoked(socket)) return refuse(socket, new HttpError(401, 'Unauthorized'))
    serveUpgrade(deps, options, request, socket).catch((error: unknown) => refuse(socket, error))
  })
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket.setNoDelay().setKeepAlive(true, PROBE_AFTER_MS))
    socket.once('close', () => sockets.delete(socket))
  })
  deps.signal.addEventListener('abort', () => sockets.forEach((socket) => socket.destroy()))
  await once(server.listen({ host, port, signal: deps.signal }), 'listening')
  server.on('error', (error) => deps.log.warn('cannot accept', { error: errorText(error) }))
  options.onServing?.((socket) => server.emit('connection', socket))
  return (server.address() as AddressInfo).port
}

async function serveRequest(
  { client }: KubeClientDeps,
  options: AgentApiOptions,
  logs: ContainerLogsHandler,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  const { route, steps, query } = parsePath(request)
  if (route === 'volume-transfers' && options.volumeTransfers) {
    return options.volumeTransfers(request, response)
  }
  const verb = request.method === 'GET' ? 'get' : 'create'
  const subresource = route === 'stats' || route === 'metrics' ? route : 'proxy'
  await authorize(client, options.nodeName, request, { verb, subresource })
  if (STREAMS.has(route)) throw new HttpError(400, 'Upgrade request required')
  if (route === 'csi' && request.method === 'POST' && options.callDriver !== undefined) {
    return sendJson(response, await options.callDriver(steps, request))
  }
  if (route === 'volume-backups' && request.method === 'POST' && options.volumeBackups) {
    return sendJson(response, await options.volumeBackups(request))
  }
  if (route === 'volume-points' && request.method === 'POST' && options.volumePoints) {
    return sendJson(response, await options.volumePoints(request))
  }
  if (route === 'observations' && options.observations) {
    const refusal = verb === 'create' ? (query.get('refusal') ?? '') : undefined
    return sendJson(response, await options.observations(steps[0] ?? '', refusal))
  }
  if (request.method !== 'GET') throw new HttpError(405, '405: Method Not Allowed')
  if (subresource !== 'proxy') {
    const { type, text } = await options.stats([route, ...steps].join('/'), query)
    return void response.setHeader('content-type', type).end(text)
  }
  if (route === 'containerLogs') return logs.serve(steps, query, response, closed.signal)
  if (route === 'lastLogs') return logs.serveLast(steps, query, response)
  if (route === 'healthz') return void response.setHeader('content-type', 'text/plain').end('ok')
  if (route === 'configz' && options.configz) return sendJson(response, options.configz)
  if (route !== 'pods') throw new HttpError(404, '404 page not found')
  const list = { kind: 'PodList', apiVersion: 'v1', metadata: {}, items: options.pods() }
  sendJson(response, list)
}

function sendJson(response: ServerResponse, body: object): void {
  response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
}

async function serveUpgrade(
  { client }: KubeClientDeps,
  options: AgentApiOptions,
  request: IncomingMessage,
  socket: Duplex,
): Promise<void> {
  // A WebSocket starts with GET, but the right to read must not let anyone run a command.
  await authorize(client, options.nodeName, request, { verb: 'create', subresource: 'proxy' })
  const { route, steps, query } = parsePath(request)
  if (route === 'volume-backups' && options.backupRelay) {
    return options.backupRelay(steps[0] ?? '', socket)
  }
  if (!STREAMS.has(route)) throw new HttpError(404, '404 page not found')
  await joinStream(await prepareStream(options, route, steps, query), request)
}

function parsePath({ url = '/' }: IncomingMessage): {
  readonly route: string
  readonly steps: readonly string[]
  readonly query: URLSearchParams
} {
  const { pathname, searchParams: query } = new URL(url, 'https://node')
  const [route = '', ...steps] = pathname.split('/').filter((step) => step !== '')
  return { route, steps, query }
}

/** Answers an upgrade request, whose socket Node has detached from its HTTP server. */
function refuse(socket: Duplex, error: unknown): void {
  const status = statusOf(error)
  const text = errorText(error)
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    'connection: close',
    'content-type: text/plain',
    `content-length: ${Buffer.byteLength(text)}`,
  ]
  socket.end(`${head.join('\r\n')}\r\n\r\n${text}`, () => socket.destroy())
}

function statusOf(error: unknown): number {
  return error instanceof HttpError ? error.status : 500
}
