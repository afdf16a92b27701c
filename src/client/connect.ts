import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { errorText, SILENT_LOG, type Clock, type Log, type Random } from '../base/index.ts'
import { realClock, realRandom } from '../os/real/index.ts'
import { Http2Channel } from '../rpc/http2/client/index.ts'
import type { RpcClientTls } from '../rpc/calls/index.ts'
import { RetryingCaller } from './calls/retrying-caller.ts'
import { checkedText } from './checks.ts'
import { Client } from './client.ts'
import { Credentials, type Login } from './calls/credentials.ts'
import { EndpointSelector, type OpenChannel } from './calls/endpoint-selector.ts'
import { ATTEMPT_TIMEOUT_MS, TIMEOUT_MS } from './limits.ts'
import { toText, type Bytes } from './keys.ts'
import { checkedOptions } from './options.ts'

/** TLS settings. Certificates and keys are PEM contents, not file names. */
export interface TlsOptions {
  /** The CAs to trust. Default: the system's. */
  readonly ca?: Bytes | undefined
  /** The client's certificate, for a cluster that requires one. */
  readonly cert?: Bytes | undefined
  readonly key?: Bytes | undefined
  /** The name to expect in the server's certificate. Default: the endpoint's host. */
  readonly serverName?: string | undefined
}

/** Options of {@link connect}. Only `endpoints` is required. */
export interface ClientOptions {
  /** Members, as `host:port`, `http://host:port`, `https://host:port` or `unix:path`. */
  readonly endpoints: readonly string[]
  /**
   * Applies to `https:` and `unixs:` endpoints. A bare `host:port` is https, and `http:` is
   * refused.
   */
  readonly tls?: TlsOptions | undefined
  /** For a cluster with authentication enabled. */
  readonly login?: Login | undefined
  /** Default time limit of a call, including its retries. Default: 10 s. */
  readonly timeoutMs?: number
  /** Time after which a retriable call moves to another endpoint. Default: 3 s. */
  readonly attemptTimeoutMs?: number
  /** Ends the client, as `client.end()` does. */
  readonly signal?: AbortSignal | undefined
  readonly log?: Log
  /** Replaces the built-in HTTP/2 transport, and so excludes `tls`. */
  readonly openChannel?: OpenChannel
  /** Replaces Node's timers, for tests and simulations. */
  readonly clock?: Clock
  /** Replaces the system's randomness, for tests and simulations. */
  readonly random?: Random
}

/**
 * Creates a client, which connects on first use. Throws ClientError `badEndpoint` for an unusable
 * endpoint, and TypeError for other invalid options.
 */
export function connect(options: ClientOptions): Client {
  const { tls, login, clock = realClock, random = realRandom(), log = SILENT_LOG } = options
  checkOptions(options)
  const openChannel = options.openChannel ?? http2Channels(tls)
  const deps = { openChannel, clock, random, log }
  const endpoints = new EndpointSelector(
    options.endpoints,
    deps,
    tls === undefined ? 'http' : 'https',
  )
  const defaults = {
    timeoutMs: options.timeoutMs ?? TIMEOUT_MS,
    attemptTimeoutMs: options.attemptTimeoutMs ?? ATTEMPT_TIMEOUT_MS,
  }
  const credentials = login === undefined ? undefined : new Credentials(login)
  const caller = new RetryingCaller(endpoints, clock, defaults, credentials)
  const client = new Client(caller, random)
  if (options.signal?.aborted === true) client.close()
  options.signal?.addEventListener('abort', () => void client.end(), { signal: caller.closing })
  return client
}

function checkOptions(options: ClientOptions): void {
  const { endpoints, tls, openChannel, login } = options
  if (login !== undefined && !('token' in login)) {
    checkedText(login.user, 'login.user')
    checkedText(login.password, 'login.password')
  }
  if (!Array.isArray(endpoints)) {
    throw new TypeError("endpoints must be an array, such as ['127.0.0.1:2379']")
  }
  checkedOptions('connect', options)
  if (tls !== undefined) checkedOptions('tls', tls)
  const plain = tls && endpoints.find((url) => /^\s*http:/i.test(url))
  if (plain !== undefined) {
    throw new TypeError(`tls has no effect on ${plain}: write https://, or leave tls out`)
  }
  if (tls !== undefined && openChannel !== undefined) {
    throw new TypeError('tls and openChannel exclude each other: set up TLS in openChannel')
  }
}

function http2Channels(tls: TlsOptions | undefined): OpenChannel {
  const options = tls === undefined ? {} : { tls: clientTls(tls) }
  return (url) => new Http2Channel(url, options)
}

/** Validates the settings now. Later, a bad one would look like an unreachable cluster. */
function clientTls({ ca, cert, key, serverName }: TlsOptions): RpcClientTls {
  if ((cert === undefined) !== (key === undefined)) {
    throw new TypeError('tls.cert and tls.key must be given together')
  }
  const pems = {
    ...(ca !== undefined && { ca: pemText('ca', ca) }),
    ...(cert !== undefined && { cert: pemText('cert', cert) }),
    ...(key !== undefined && { key: pemText('key', key) }),
  }
  try {
    createSecureContext(pems)
    // oxlint-disable-next-line no-new -- createSecureContext ignores a malformed CA
    if (pems.ca !== undefined) new X509Certificate(pems.ca)
  } catch (cause) {
    throw new TypeError(`tls: invalid certificate or key: ${errorText(cause)}`, { cause })
  }
  return { ...pems, ...(serverName !== undefined && { serverName }) }
}

function pemText(name: string, given: Bytes): string {
  const text = typeof given === 'string' ? given : toText(given)
  if (text.includes('-----BEGIN ')) return text
  throw new TypeError(`tls.${name} must hold the contents of a PEM file, not its name`)
}
