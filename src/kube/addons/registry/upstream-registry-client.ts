import type { IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import { errorText, KeelsonError, type JsonRecord } from '../../../base/index.ts'
import { DEFAULT_REGISTRY } from '../../api/objects/image-reference.ts'
import { MANIFEST_TYPES, MAX_MANIFEST_BYTES, parseJson } from '../images/manifest.ts'
import { readBody } from './exchange.ts'
import { fetchOutside, type UpstreamRegistryRequest, type RegistryTestServers } from './outbound.ts'
import type { RemoteImageRepository } from './route.ts'

const DOCKER_HUB = 'registry-1.docker.io'
const MAX_TOKENS = 256
/** The life of a token whose registry names none, by the specification. */
const TOKEN_SECONDS = 60
/** A token is replaced this long before it expires, so that it is still valid on arrival. */
const TOKEN_MARGIN_MS = 5000
/** Registries answer an outdated token with any of these, and not always with a challenge. */
const TOKEN_REFUSALS: ReadonlySet<number | undefined> = new Set([400, 401, 403])
/** After a 429 the node pulls past the cache, which then never gets the image. So it asks again. */
const THROTTLE_RETRIES = 2
/** A longer `Retry-After` means a used-up quota, which the node's own login may not share. */
const THROTTLE_SECONDS_MAX = 3
const ACCEPT = [...MANIFEST_TYPES, '*/*'].join(', ')

/**
 * - `refused`: the registry does not have the content, or wants credentials for it.
 * - `unreachable`: it gave no usable answer.
 */
export class UpstreamError extends KeelsonError<'refused' | 'unreachable'> {}

interface UpstreamRegistryToken {
  readonly text: string
  /** In Unix milliseconds, which also pass while the machine sleeps. */
  readonly renewAt: number
}

/** A client of outside registries. It has no credentials, so it sees only public images. */
export class UpstreamRegistryClient {
  readonly #standIns: RegistryTestServers | undefined
  /** By repository. A token is replaced when it expires, or when the registry refuses it. */
  readonly #tokens = new Map<string, UpstreamRegistryToken>()

  constructor(standIns?: RegistryTestServers) {
    this.#standIns = standIns
  }

  /**
   * Requests `resource`, such as `blobs/DIGEST`, and resolves with what `use` makes of a 200
   * response. Every failure, and taking longer than `timeoutMs`, is an {@link UpstreamError}.
   */
  async request<T>(
    remote: RemoteImageRepository,
    {
      method,
      resource,
      timeoutMs,
    }: { method: 'GET' | 'HEAD'; resource: string; timeoutMs: number },
    use: (response: IncomingMessage) => T | Promise<T>,
  ): Promise<T> {
    const abort = new AbortController()
    const timer = setTimeout(() => abort.abort(), timeoutMs)
    try {
      const options = { method, accept: ACCEPT, signal: abort.signal }
      const response = await this.#withRetries(remote, resource, options)
      assertOk(remote, response)
      return await use(method === 'HEAD' ? response.resume() : response)
    } catch (error) {
      const reason = abort.signal.aborted ? `no answer in ${timeoutMs} ms` : reasonOf(error)
      abort.abort()
      if (error instanceof UpstreamError) throw error
      throw new UpstreamError('unreachable', `cannot pull from ${remote.host}: ${reason}`)
    } finally {
      clearTimeout(timer)
    }
  }

  async #withRetries(
    remote: RemoteImageRepository,
    resource: string,
    options: UpstreamRegistryRequest,
  ): Promise<IncomingMessage> {
    // A HEAD checks a tag that is cached, which can be served at once.
    for (let left = options.method === 'GET' ? THROTTLE_RETRIES : 0; ; left--) {
      const response = await this.#withLogin(remote, resource, options)
      const seconds = Number(response.headers['retry-after'] ?? 1)
      const isBrief = response.statusCode === 429 && seconds <= THROTTLE_SECONDS_MAX
      if (!isBrief || left === 0) return response
      response.destroy()
      await wait(seconds * 1000, undefined, { signal: options.signal })
    }
  }

  async #withLogin(
    remote: RemoteImageRepository,
    resource: string,
    options: UpstreamRegistryRequest,
  ): Promise<IncomingMessage> {
    const host = remote.host === DEFAULT_REGISTRY ? DOCKER_HUB : remote.host
    const repository = `${host}/v2/${remote.path}`
    const url = new URL(`https://${repository}/${resource}`)
    const send = (token?: UpstreamRegistryToken): Promise<IncomingMessage> =>
      fetchOutside(url, { ...options, token: token?.text }, this.#standIns)
    const known = this.#tokens.get(repository)
    const isValid = known !== undefined && Date.now() < known.renewAt
    let response = await send(isValid ? known : undefined)
    if (isValid && TOKEN_REFUSALS.has(response.statusCode)) {
      this.#tokens.delete(repository)
      response.destroy()
      response = await send()
    }
    const login = loginUrl(response, remote)
    if (login === undefined) return response
    response.destroy()
    const token = await this.#fetchToken(remote, login, options.signal)
    if (this.#tokens.size >= MAX_TOKENS) this.#tokens.clear()
    this.#tokens.set(repository, token)
    return send(token)
  }

  async #fetchToken(
    remote: RemoteImageRepository,
    url: URL,
    signal: AbortSignal,
  ): Promise<UpstreamRegistryToken> {
    const response = await fetchOutside(url, { method: 'GET', signal }, this.#standIns)
    assertOk(remote, response)
    const body = await readBody(response, MAX_MANIFEST_BYTES)
    const json = ((body && parseJson(body)) ?? {}) as JsonRecord
    const token = json['token'] ?? json['access_token']
    if (typeof token !== 'string') throw new Error('its login returned no token')
    const seconds = Number(json['expires_in']) || TOKEN_SECONDS
    return { text: token, renewAt: Date.now() + seconds * 1000 - TOKEN_MARGIN_MS }
  }
}

/** Where to get a token, if the response is a bearer challenge. */
function loginUrl(
  { statusCode, headers }: IncomingMessage,
  remote: RemoteImageRepository,
): URL | undefined {
  const challenge = headers['www-authenticate'] ?? ''
  if (statusCode !== 401 || !/\bbearer\s/i.test(challenge)) return undefined
  const field = (name: string): string | undefined => {
    const [, quoted, bare] =
      new RegExp(`\\bbearer\\s.*?\\b${name}=(?:"([^"]*)"|([^\\s,]+))`, 'i').exec(challenge) ?? []
    return quoted ?? bare
  }
  const url = new URL(field('realm') ?? '')
  const service = field('service')
  if (service !== undefined) url.searchParams.set('service', service)
  url.searchParams.set('scope', field('scope') ?? `repository:${remote.path}:pull`)
  return url
}

function assertOk({ host }: RemoteImageRepository, { statusCode }: IncomingMessage): void {
  if (statusCode === 200) return
  if (statusCode === 404) throw new UpstreamError('refused', `${host} does not have it`)
  if (statusCode === 401) {
    throw new UpstreamError('refused', `${host} requires credentials, or does not have it`)
  }
  // A 403 may come from a firewall, so it says nothing about the image.
  throw new Error(`it answered with status ${statusCode}`)
}

/** Failing to connect to all addresses of a host gives an AggregateError without a message. */
function reasonOf(error: unknown): string {
  return errorText(error instanceof AggregateError ? error.errors[0] : error)
}
