import { chance, pick, FaultOverridableValue, sleep } from '../../../base/index.ts'
import {
  TransportError,
  type KubeTransport,
  type TransportRequest,
  type TransportResponse,
} from '../../../kube/client/transport.ts'
import type { SimHost } from '../host.ts'
import { frozen } from './frozen-body.ts'
import { EXPIRED, lagging } from './lagging-watch.ts'

/** How long a request takes to fail while the link is cut. */
const CONNECT_MS = 3000
/** Each watched resource draws one of these for the life of its process. */
const USUAL_LAGS_MS = [1, 1, 1, 10, 50, 400]

/** An API server as one user reaches it. */
export interface SimApiRoute {
  readonly server: string
  readonly transport: KubeTransport
}

interface OpenSimApiRequest {
  readonly server: string
  /** The plural of the resource, if this is a watch. */
  readonly watched: string | undefined
  readonly ending: AbortController
}

/** The requests of one process to the API servers, with the faults that they can suffer. */
export class SimApiLink {
  /** While it is set, no request reaches a server. */
  readonly isCut: FaultOverridableValue<boolean> = new FaultOverridableValue(false)
  /** The share of requests whose response is lost after the server has handled them. */
  readonly lossRate: FaultOverridableValue<number> = new FaultOverridableValue(0)
  /** The share of writes that get a 429, which ends a controller's plan halfway. */
  readonly refusalRate: FaultOverridableValue<number> = new FaultOverridableValue(0)
  /** The longest time that a request or a response takes. */
  readonly latencyMs: FaultOverridableValue<number> = new FaultOverridableValue(2)
  /** Called when the server has handled a write, before the process learns the outcome. */
  readonly afterWrite: FaultOverridableValue<() => void> = new FaultOverridableValue(() => {})
  /** When a server last handled a write of a workload, by this machine's clock. */
  wroteAt = 0
  readonly #host: SimHost
  readonly #crash = new AbortController()
  readonly #open = new Set<OpenSimApiRequest>()
  readonly #lags = new Map<string, FaultOverridableValue<number>>()

  constructor(host: SimHost) {
    this.#host = host
  }

  /** Aborts when the process crashes, so that it leaves alone what outlives it. */
  get crashed(): AbortSignal {
    return this.#crash.signal
  }

  /** Ends the link with its process. */
  close(): void {
    this.#crash.abort()
    this.reset()
  }

  /** A transport over this link. `route` gives undefined if no server is running. */
  transport(route: () => SimApiRoute | undefined): KubeTransport {
    return (request) => this.#send(route, request)
  }

  /** By how many milliseconds the watches of a resource lag. */
  lagOf(plural: string): FaultOverridableValue<number> {
    const lag =
      this.#lags.get(plural) ?? new FaultOverridableValue(pick(this.#host.random, USUAL_LAGS_MS))
    this.#lags.set(plural, lag)
    return lag
  }

  /** Resets the open requests to one server, or all. */
  reset(server?: string): void {
    this.#end((exchange) => server === undefined || exchange.server === server, connectionReset())
  }

  /** Resets the watches of a resource. They can resume. */
  breakWatches(plural: string): void {
    this.#end(({ watched }) => watched === plural, connectionReset())
  }

  /** Ends the watches of a resource with 410 Gone, and drops the events that they still hold. */
  expireWatches(plural: string): void {
    this.#end(({ watched }) => watched === plural, EXPIRED)
  }

  #end(isMeant: (exchange: OpenSimApiRequest) => boolean, reason: Error): void {
    for (const { ending } of [...this.#open].filter(isMeant)) ending.abort(reason)
  }

  async #send(
    routeOf: () => SimApiRoute | undefined,
    request: TransportRequest,
  ): Promise<TransportResponse> {
    const { clock, random } = this.#host
    await sleep(
      clock,
      this.isCut.value ? CONNECT_MS : this.latencyMs.value * random.next(),
      request.signal,
    )
    const route = routeOf()
    if (route === undefined || this.isCut.value) throw connectionReset()
    if (isWorkloadWrite(request) && chance(random, this.refusalRate.value)) return bare(429)
    const watched = /([a-z]+)\?(?:.*&)?watch=/.exec(request.path)?.[1]
    const exchange = { server: route.server, watched, ending: new AbortController() }
    const { signal } = exchange.ending
    const ended = this.#track(exchange, request.signal)
    let isStreaming = false
    try {
      const response = await Promise.race([route.transport({ ...request, signal }), ended])
      if (isWorkloadWrite(request)) {
        this.wroteAt = clock.now()
        this.afterWrite.value()
      }
      await sleep(clock, this.latencyMs.value * random.next(), signal)
      if (chance(random, this.lossRate.value)) exchange.ending.abort(connectionReset())
      signal.throwIfAborted()
      const body = frozen(response.body)
      if (watched === undefined || response.status >= 300) return { ...response, body }
      isStreaming = true
      return { ...response, body: lagging(body, this.lagOf(watched), clock, signal) }
    } finally {
      if (!isStreaming) this.#open.delete(exchange)
    }
  }

  /** Rejects when the exchange is ended, since a crashed server never answers. */
  #track(exchange: OpenSimApiRequest, caller: AbortSignal): Promise<never> {
    const { ending } = exchange
    this.#open.add(exchange)
    caller.addEventListener('abort', () => ending.abort(caller.reason), { once: true })
    return new Promise((_, reject) => {
      ending.signal.addEventListener('abort', () => {
        this.#open.delete(exchange)
        reject(ending.signal.reason as Error)
      })
    })
  }
}

/** A response that no API server has seen. Its body is an empty object. */
export function bare(status: number): TransportResponse {
  async function* body(): AsyncGenerator<Uint8Array, void, void> {
    yield Buffer.from('{}')
  }
  return { status, headers: {}, body: body() }
}

function isWorkloadWrite({ method, path }: TransportRequest): boolean {
  return method !== 'GET' && !/\/(leases|events)\b/.test(path)
}

function connectionReset(): TransportError {
  return new TransportError('ECONNRESET', 'the connection was reset')
}
