import { errorText, ThrottledLog } from '../../../base/index.ts'
import type { ApiServerConnectionConfig } from '../access.ts'
import {
  TransportError,
  type KubeTransport,
  type TransportRequest,
  type TransportResponse,
} from '../transport.ts'
import type { KubeClientDeps } from '../deps.ts'
import { httpTransport } from './http-transport.ts'

/** Every API server's certificate has this name, and no node is given it. */
const SERVICE_NAME = 'kubernetes.default.svc'
/** With a server to spare, a silent one is left within twice this time. */
const QUICK_PING_MS = 3000
/** A server that has lost its store still answers pings. It is left after this delay. */
const RESPONSE_MS = 10_000
/** After these errors a write has not left this machine, and may go to another server. */
const UNSENT = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'])

/** The use of one server, from its choice until its failure. */
interface ActiveApiServer {
  readonly url: string
  readonly send: KubeTransport
  readonly watches: Set<AbortController>
}

type ApiFailoverDeps = Pick<KubeClientDeps, 'clock' | 'random' | 'log'>

/**
 * Sends all requests to one API server, and moves to the next when that fails. The watches on the
 * old server are then ended, so that their informers resume on the new one.
 */
export class ApiServerFailover {
  readonly #access: ApiServerConnectionConfig
  readonly #deps: ApiFailoverDeps
  readonly #warnings: ThrottledLog
  readonly #connect: typeof httpTransport
  /** Spreads the clients of a lost server over the others. */
  readonly #offset: number
  #urls: readonly string[]
  #hasSpare = false
  #link: ActiveApiServer

  /** Starts with the server of `access`, which always stays a candidate. */
  constructor(
    access: ApiServerConnectionConfig,
    deps: ApiFailoverDeps,
    connect: typeof httpTransport = httpTransport,
  ) {
    this.#access = access
    this.#deps = deps
    this.#warnings = new ThrottledLog(deps.clock, deps.log)
    this.#connect = connect
    this.#offset = deps.random.next()
    this.#urls = [access.url]
    this.#link = this.#open(access.url)
  }

  /** Replaces the origins of the cluster's API servers. */
  setServers(origins: readonly string[]): void {
    const { url } = this.#access
    const others = origins.filter((origin) => origin !== new URL(url).origin)
    const start = Math.floor(this.#offset * others.length)
    this.#urls = [url, ...others.slice(start), ...others.slice(0, start)]
    if (this.#hasSpare === origins.length > 1) return
    this.#hasSpare = origins.length > 1
    // A connection keeps the ping interval that it was opened with.
    this.#replaceLink(this.#link.url)
  }

  /** A read is tried on each server in turn, and so is a write that was not sent. */
  readonly transport: KubeTransport = async (request) => {
    for (let attempts = 1; ; attempts++) {
      const link = this.#link
      try {
        return await this.#attempt(link, request)
      } catch (error) {
        if (request.signal.aborted) throw error
        this.#leave(link, errorText(error))
        const code = (error as NodeJS.ErrnoException).code ?? ''
        const isRepeatable = request.method === 'GET' || UNSENT.has(code)
        if (!isRepeatable || link === this.#link || attempts >= this.#urls.length) throw error
      }
    }
  }

  async #attempt(link: ActiveApiServer, request: TransportRequest): Promise<TransportResponse> {
    const suspect = (cause: string): void => {
      if (this.#hasSpare) this.#leave(link, cause)
    }
    const timer = this.#deps.clock.after(RESPONSE_MS, () => suspect('no response in time'))
    try {
      const isWatch = /[?&]watch=true/.test(request.path)
      const response = await (isWatch ? this.#watch(link, request) : link.send(request))
      if (response.status > 501) suspect(`HTTP ${response.status}`)
      return response
    } finally {
      timer.cancel()
    }
  }

  async #watch(link: ActiveApiServer, request: TransportRequest): Promise<TransportResponse> {
    const ending = new AbortController()
    const forget = (): void => {
      request.signal.removeEventListener('abort', end)
      link.watches.delete(ending)
    }
    const end = (): void => {
      forget()
      ending.abort(request.signal.reason)
    }
    request.signal.throwIfAborted()
    request.signal.addEventListener('abort', end)
    link.watches.add(ending)
    try {
      const response = await link.send({ ...request, signal: ending.signal })
      return { ...response, body: this.#follow(link, response.body, ending.signal, forget) }
    } catch (error) {
      forget()
      throw error
    }
  }

  /** An idle client learns of a dead server from its watches. */
  async *#follow(
    link: ActiveApiServer,
    body: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    onEnd: () => void,
  ): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* body
    } catch (error) {
      if (!signal.aborted) this.#leave(link, errorText(error))
      throw error
    } finally {
      onEnd()
    }
  }

  #leave(link: ActiveApiServer, cause: string): void {
    const next = this.#urls[this.#urls.indexOf(link.url) + 1] ?? this.#access.url
    if (link !== this.#link || next === link.url) return
    this.#warnings.warn('changing the API server', { from: link.url, to: next, cause })
    this.#replaceLink(next)
  }

  #replaceLink(url: string): void {
    const { watches } = this.#link
    this.#link = this.#open(url)
    const reason = new TransportError('ECONNRESET', 'the connection to the API server was replaced')
    for (const watch of watches) watch.abort(reason)
  }

  #open(url: string): ActiveApiServer {
    const access = accessAt(this.#access, url)
    const send = this.#connect(access, this.#hasSpare ? QUICK_PING_MS : undefined)
    return { url, send, watches: new Set() }
  }
}

/** The access to another API server of the same cluster. */
export function accessAt(own: ApiServerConnectionConfig, url: string): ApiServerConnectionConfig {
  return url === own.url ? own : { ...own, url, serverName: SERVICE_NAME }
}
