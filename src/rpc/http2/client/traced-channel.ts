import { parseEndpoint } from '../../endpoint-url.ts'
import type { RpcChannel, RpcConnectOptions } from '../../engine.ts'
import { Http2Channel } from './http2-channel.ts'
import { dial } from './dial.ts'

/** How far the latest connection attempt of a channel came. */
export interface DialTrace {
  /** `connected`: the socket is open. `opened`: so is TLS, if the URL asks for it. */
  stage: 'dialing' | 'connected' | 'opened'
  /** The socket's first error, with Node's or OpenSSL's code. */
  error: Error | undefined
}

/** A channel that records its connection attempts, for a caller that explains their failure. */
export function tracedChannel(
  url: string,
  options: Partial<RpcConnectOptions>,
): { readonly channel: RpcChannel; readonly trace: Readonly<DialTrace> } {
  const endpoint = parseEndpoint(url)
  const trace: DialTrace = { stage: 'dialing', error: undefined }
  const channel = new Http2Channel(url, options, (ready) => {
    trace.stage = 'dialing'
    trace.error = undefined
    const socket = dial(endpoint, options, () => {
      trace.stage = 'opened'
      ready()
    })
    socket.prependOnceListener('connect', () => (trace.stage = 'connected'))
    socket.once('error', (error) => {
      // For a name with several addresses, the first error is enough.
      const first: unknown = error instanceof AggregateError ? error.errors[0] : error
      trace.error = first instanceof Error ? first : error
    })
    return socket
  })
  return { channel, trace }
}
