import { connect, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { PATIENT_DIALING } from '../../../base/index.ts'
import { socketLookup } from '../../dns/system-lookups.ts'
import type { RpcEndpoint } from '../../endpoint-url.ts'
import type { RpcConnectOptions } from '../../engine.ts'
import { TlsError } from '../../tls/tls-error.ts'
import { finalTlsOptions } from '../../tls/trust.ts'
import { openSocketPath } from '../../listener/socket-path.ts'
import type { RpcClientTls } from '../../tls/options.ts'

type DialAddress =
  Pick<TcpNetConnectOpts, 'host' | 'port' | 'localAddress' | 'lookup'> | { readonly path: string }

/** Opens a socket and calls `ready` asynchronously once it can carry HTTP/2. */
export type Http2Dialer = (ready: () => void) => Duplex

/** Opens a socket to `endpoint`. It calls `ready` once it can carry HTTP/2, or emits an error. */
export function dial(
  endpoint: RpcEndpoint,
  { tls, localAddress, staleAddressMs }: Partial<RpcConnectOptions>,
  ready: () => void,
): Socket {
  if (endpoint.type === 'tcp') {
    const from = localAddress === undefined ? {} : { localAddress }
    const lookup = socketLookup(staleAddressMs)
    const place = { host: endpoint.host, port: endpoint.port, lookup, ...from, ...PATIENT_DIALING }
    return open(place, endpoint.secure, tls, ready)
  }
  const place = openSocketPath(endpoint.path)
  const socket = open({ path: place.path }, endpoint.secure, tls, ready)
  socket.once('close', () => place.close())
  return socket
}

function open(
  place: DialAddress,
  secure: boolean,
  tls: RpcClientTls | undefined,
  ready: () => void,
): Socket {
  if (secure) return openTls(place, tls ?? {}, ready)
  return connect({ ...place, noDelay: true }, ready)
}

function openTls(place: DialAddress, tls: RpcClientTls, ready: () => void): TLSSocket {
  const options = { ...place, ...finalTlsOptions(tls), ALPNProtocols: ['h2'] }
  const socket = connectTls(options, () => {
    // Without ALPN agreement the server's protocol is unknown (RFC 9113, 3.2).
    if (socket.alpnProtocol === 'h2') ready()
    else socket.destroy(new TlsError('the server does not offer HTTP/2'))
  })
  return socket.setNoDelay(true)
}

/** Describes why a connection failed or was lost. */
export function connectText(failure: Error): string {
  // For a name with several addresses, the first error is enough.
  const first: unknown = failure instanceof AggregateError ? failure.errors[0] : failure
  const error = first instanceof Error ? first : failure
  if ('syscall' in error && error.syscall === 'connect') return `cannot ${error.message}`
  // OpenSSL's full message names its source lines, so only the reason is used.
  if ('reason' in error) return `TLS failed: ${String(error.reason)}`
  return error instanceof TlsError ? error.message : `connection lost: ${error.message}`
}
