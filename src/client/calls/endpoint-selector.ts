import {
  assert,
  backoffMs,
  errorText,
  type Clock,
  type Log,
  type Random,
  type StoreIdentity,
} from '../../base/index.ts'
import { parseEndpoint, type RpcChannel } from '../../rpc/calls/index.ts'
import { ClientError } from '../error.ts'
import { REST_FIRST_MS, REST_LONGEST_MS } from '../limits.ts'

const REST = { firstMs: REST_FIRST_MS, maxMs: REST_LONGEST_MS }

/** Opens a channel to one endpoint URL, like an RPC engine's `connect`. */
export type OpenChannel = (url: string) => RpcChannel

type EndpointScheme = 'http' | 'https'

/** The dependencies of endpoint selection. */
export interface EndpointSelectorDeps {
  readonly openChannel: OpenChannel
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
}

/** One member's URL, its channel and its recent failures. */
export class ClientEndpoint {
  readonly url: string
  /** Consecutive failures. */
  failures = 0
  /** Whether the endpoint has replied since its last failure. */
  proven = false
  /** The clock time at which the endpoint's backoff ends. */
  restUntil = -Infinity
  /** The failure that began the backoff. */
  lastError: unknown
  /** The store that the member named last. A new bond expects it, which saves a refusal. */
  store: StoreIdentity | undefined
  readonly #open: OpenChannel
  #channel: RpcChannel | undefined

  constructor(url: string, open: OpenChannel) {
    this.url = url
    this.#open = open
  }

  /** The channel, opened on first use. */
  get channel(): RpcChannel {
    return (this.#channel ??= this.#open(this.url))
  }

  close(): void {
    this.#channel?.close()
  }
}

/** An endpoint, and how long to wait before it is tried. */
export interface EndpointChoice {
  readonly endpoint: ClientEndpoint
  readonly waitMs: number
}

/**
 * Selects the endpoint for each attempt. It starts at a random one, to spread clients, and stays
 * there while calls succeed. A failed endpoint backs off exponentially, and the endpoint with the
 * fewest failures is preferred.
 */
export class EndpointSelector {
  readonly all: readonly ClientEndpoint[]
  readonly #deps: EndpointSelectorDeps
  readonly #scheme: EndpointScheme
  #current: number
  #failure: AbortController | undefined

  /** Throws ClientError `badEndpoint`. */
  constructor(urls: readonly string[], deps: EndpointSelectorDeps, scheme: EndpointScheme) {
    if (urls.length === 0) throw new ClientError('badEndpoint', 'the list of endpoints is empty')
    this.#deps = deps
    this.#scheme = scheme
    const distinct = new Set(urls.map((url) => toUrl(url, scheme)))
    this.all = [...distinct].map((url) => new ClientEndpoint(url, deps.openChannel))
    this.#current = deps.random.below(this.all.length)
  }

  /** The endpoint for `url`, which need not be one of the configured ones. */
  at(url: string): ClientEndpoint {
    const full = toUrl(url, this.#scheme)
    const known = this.all.find((endpoint) => endpoint.url === full)
    return known ?? new ClientEndpoint(full, this.#deps.openChannel)
  }

  get log(): Log {
    return this.#deps.log
  }

  get several(): boolean {
    return this.all.length > 1
  }

  /**
   * Aborts when an endpoint next fails. A watch on a member that hangs is only silent, so a wait
   * that must be prompt starts again when another call has noticed a failure.
   */
  get nextFailure(): AbortSignal {
    return (this.#failure ??= new AbortController()).signal
  }

  /** The best endpoint now. If all are backing off, the one whose backoff ends first. */
  choose(): EndpointChoice {
    const current = this.all[this.#current]
    if (current?.failures === 0) return { endpoint: current, waitMs: 0 }
    const now = this.#deps.clock.now()
    const turn = [...this.all.slice(this.#current), ...this.all.slice(0, this.#current)]
    const free = turn.filter(({ restUntil }) => restUntil <= now)
    const fewest = leastOf(free, ({ failures }) => failures)
    const endpoint = fewest ?? leastOf(turn, ({ restUntil }) => restUntil)
    assert(endpoint !== undefined, 'a client has an endpoint')
    this.#current = this.all.indexOf(endpoint)
    return { endpoint, waitMs: Math.max(endpoint.restUntil - now, 0) }
  }

  /** Records a call that got no reply. Calls that fail together count once. */
  failed(endpoint: ClientEndpoint, error: unknown): void {
    const { clock, random, log } = this.#deps
    const now = clock.now()
    if (endpoint.restUntil > now) return
    endpoint.failures += 1
    endpoint.proven = false
    endpoint.lastError = error
    endpoint.restUntil = now + backoffMs(REST, endpoint.failures, random)
    log.debug('endpoint failed', { endpoint: endpoint.url, error: errorText(error) })
    const failure = this.#failure
    this.#failure = undefined
    failure?.abort()
  }

  /** Records a call that got a reply. */
  worked(endpoint: ClientEndpoint): void {
    endpoint.failures = 0
    endpoint.proven = true
    endpoint.restUntil = -Infinity
  }

  close(): void {
    for (const endpoint of this.all) endpoint.close()
  }
}

/** The first endpoint with the smallest `measure`. */
function leastOf(
  endpoints: readonly ClientEndpoint[],
  measure: (endpoint: ClientEndpoint) => number,
): ClientEndpoint | undefined {
  const least = Math.min(...endpoints.map(measure))
  return endpoints.find((endpoint) => measure(endpoint) === least)
}

/** Normalizes an endpoint. A bare `host:port` gets `scheme`, as in etcdctl. */
function toUrl(text: string, scheme: EndpointScheme): string {
  const url = /^[a-z]+:\/\/|^unixs?:/i.test(text) ? text : `${scheme}://${text}`
  try {
    parseEndpoint(url)
  } catch (cause) {
    throw new ClientError('badEndpoint', errorText(cause), { cause })
  }
  return url.replace(/\/$/, '')
}
