import {
  Client,
  credentials,
  Metadata,
  type ChannelCredentials,
  type ClientOptions,
} from '@grpc/grpc-js'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import { hostAndPort } from '../../base/index.ts'
import type { Encodable, Method } from '../../proto/index.ts'
import { canceled, decodeReply } from '../answers.ts'
import { parseEndpoint, type RpcEndpoint } from '../endpoint-url.ts'
import type { RpcCallOptions, RpcChannel, ClientStream, RpcConnectOptions } from '../engine.ts'
import {
  keepaliveIntervalMs,
  keepaliveTimeoutMs,
  reconnectFirstMs,
  reconnectLongestMs,
  streamWindowBytes,
} from '../limits.ts'
import { tlsClientOptions } from '../tls/trust.ts'
import { RpcError } from '../status.ts'
import type { RpcClientTls } from '../tls/options.ts'
import { asBuffer, sameBytes } from './bytes.ts'
import { GrpcJsClientStream } from './grpc-js-client-stream.ts'
import { rpcErrorOf } from './incoming-status.ts'
import { libraryMetadata } from './metadata.ts'
import { SHARED_DNS } from './resolver.ts'

const defaults: RpcConnectOptions = { keepaliveIntervalMs, keepaliveTimeoutMs }

/** A channel to `url`; connects when the first call is made. */
export function openChannel(url: string, some: Partial<RpcConnectOptions> = {}): RpcChannel {
  const options = { ...defaults, ...some }
  const endpoint = parseEndpoint(url)
  const host = endpoint.type === 'unix' ? undefined : endpoint.host
  const serverName = options.tls?.serverName ?? host
  const tls = { ...options.tls, ...(serverName !== undefined && { serverName }) }
  const trust = endpoint.secure ? tlsCredentials(tls) : credentials.createInsecure()
  const settings = { ...clientOptions(options), ...handshakeName(serverName) }
  return new GrpcJsChannel(new Client(target(endpoint), trust, settings))
}

class GrpcJsChannel implements RpcChannel {
  readonly #client: Client
  #closed = false

  constructor(client: Client) {
    this.#client = client
  }

  async unary<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options: RpcCallOptions = {},
  ): Promise<Res> {
    const { signal } = options
    this.#check(signal)
    const body = method.request.encode(request)
    const [metadata, callOptions] = libraryCallOptions(options)
    const reply = await new Promise<Buffer>((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        method.path,
        asBuffer,
        sameBytes,
        body,
        metadata,
        callOptions,
        (error, bytes) => {
          signal?.removeEventListener('abort', onAbort)
          if (error !== null) reject(rpcErrorOf(error, signal))
          else if (bytes !== undefined) resolve(bytes)
        },
      )
      const onAbort = (): void => call.cancel()
      signal?.addEventListener('abort', onAbort, { once: true })
    })
    return decodeReply(method.response, reply)
  }

  stream<Req, Res>(method: Method<Req, Res>, options: RpcCallOptions = {}): ClientStream<Req, Res> {
    this.#check(options.signal)
    const [metadata, callOptions] = libraryCallOptions(options)
    // All streaming calls look the same on the wire, so a bidi request serves for every kind.
    const call = this.#client.makeBidiStreamRequest(
      method.path,
      asBuffer,
      sameBytes,
      metadata,
      callOptions,
    )
    return new GrpcJsClientStream(method, call, options.signal)
  }

  close(): void {
    this.#closed = true
    this.#client.close()
  }

  #check(signal: AbortSignal | undefined): void {
    if (this.#closed) throw new RpcError('Canceled', 'grpc: the client connection is closing')
    if (signal?.aborted === true) throw canceled(signal)
  }
}

function libraryCallOptions(options: RpcCallOptions): [Metadata, { deadline?: number }] {
  const { metadata, deadlineMs } = options
  return [
    metadata === undefined ? new Metadata() : libraryMetadata(metadata),
    deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs },
  ]
}

function target(endpoint: RpcEndpoint): string {
  if (endpoint.type === 'unix') return `unix:${endpoint.path}`
  const scheme = isIP(endpoint.host) === 0 ? SHARED_DNS : 'dns'
  return `${scheme}:${hostAndPort(endpoint.host, endpoint.port)}`
}

function tlsCredentials(tls: RpcClientTls): ChannelCredentials {
  const options = tlsClientOptions(tls)
  const { checkServerIdentity, rejectUnauthorized } = options
  const context = createSecureContext(options)
  return credentials.createFromSecureContext(context, { checkServerIdentity, rejectUnauthorized })
}

/**
 * The library always sends a name in the handshake, and Node refuses an IP address there. The
 * certificate is checked against `serverName` in any case.
 */
function handshakeName(serverName: string | undefined): ClientOptions {
  if (serverName === undefined) return {}
  const name = isIP(serverName) === 0 ? serverName : 'address.invalid'
  return { 'grpc.ssl_target_name_override': name }
}

function clientOptions(options: RpcConnectOptions): ClientOptions {
  return {
    'grpc.keepalive_time_ms': options.keepaliveIntervalMs,
    'grpc.keepalive_timeout_ms': options.keepaliveTimeoutMs,
    'grpc.initial_reconnect_backoff_ms': reconnectFirstMs,
    'grpc.max_reconnect_backoff_ms': reconnectLongestMs,
    'grpc-node.flow_control_window': streamWindowBytes,
    // The server bounds its requests; a reply may be as large as what the caller asked for.
    'grpc.max_receive_message_length': -1,
    // Each channel has its own connection, so closing the channel closes it.
    'grpc.use_local_subchannel_pool': 1,
    // Only callers know which calls are safe to make twice.
    'grpc.enable_retries': 0,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.service_config_disable_resolution': 1,
  }
}
