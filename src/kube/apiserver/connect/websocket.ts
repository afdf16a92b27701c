import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { finished } from 'node:stream/promises'
import type { WebSocket } from 'ws'
import { loadPackage } from '../../../base/packages/index.ts'
import { LINGER_MS } from '../../../rpc/index.ts'
import type { ApiRequest, ApiResponse } from '../http/message.ts'
import { webSocketProtocols } from './relay.ts'

/** A message is held whole in memory. Upstream has the same limit. */
const MESSAGE_BYTES_MAX = 32 << 20
const BASE64_LOG = 'base64.binary.k8s.io'
const LOG_PROTOCOLS = ['binary.k8s.io', BASE64_LOG]

/**
 * The response that accepts a WebSocket, and closes it when `serve` has settled. The request ends
 * with the connection, and that must end whatever `serve` waits for. `serve` may resolve with a
 * last message, which leaves in one write with the close.
 */
export function acceptWebSocket(
  { method, headers }: ApiRequest,
  protocol: string | undefined,
  serve: (socket: WebSocket) => Promise<Uint8Array | void>,
): ApiResponse {
  const { WebSocketServer } = loadPackage('ws')
  const options = {
    noServer: true,
    clientTracking: false,
    maxPayload: MESSAGE_BYTES_MAX,
    // The default of 30 s would cut off a slow reader.
    closeTimeout: LINGER_MS,
  }
  const server = new WebSocketServer(options)
  // `ws` would refuse the slash in `SPDY/3.1+portforward.k8s.io`, so it is shown no protocol.
  const shown = { method, headers: { ...headers, 'sec-websocket-protocol': undefined } }
  if (protocol !== undefined) {
    server.on('headers', (lines) => lines.push(`Sec-WebSocket-Protocol: ${protocol}`))
  }
  const onSocket = async (socket: WebSocket, client: Duplex): Promise<void> => {
    socket.on('error', () => {})
    const { code, last } = await serve(socket).then(
      (message) => ({ code: 1000, last: message }),
      () => ({ code: 1011, last: undefined }),
    )
    // The client's answer to the close must be read.
    socket.resume()
    client.cork()
    if (last instanceof Uint8Array) socket.send(last)
    socket.close(code)
    // This uncorks. As upstream, the server does not wait for that answer to end its side.
    client.end()
  }
  const run = async (client: Duplex): Promise<void> => {
    server.handleUpgrade(shown as IncomingMessage, client, Buffer.alloc(0), (socket) => {
      // The transport has paused the connection.
      client.resume()
      void onSocket(socket, client)
    })
    await finished(client).catch(() => undefined)
  }
  return { status: 101, headers: {}, body: { type: 'takeover', run } }
}

/** Resolves when the message is with the kernel, so that a slow client slows its sender. */
export function sendMessage(socket: WebSocket, data: Uint8Array | string): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.send(data, (error) => (error ? reject(error) : resolve()))
  })
}

/** Writes what `encode` makes of each message to `backend`, and pauses while that is full. */
export function receiveInto(
  socket: WebSocket,
  backend: Duplex,
  encode: (message: Buffer) => Uint8Array | undefined,
): void {
  backend.on('drain', () => socket.resume())
  socket.on('message', (message: Buffer) => {
    const bytes = encode(message)
    if (bytes !== undefined && backend.writable && !backend.write(bytes)) socket.pause()
  })
}

/** Sends a log as WebSocket messages, after an empty one as upstream does. */
export function sendOverWebSocket(request: ApiRequest, log: AsyncIterable<Buffer>): ApiResponse {
  const protocol = webSocketProtocols(request)?.find((name) => LOG_PROTOCOLS.includes(name))
  const encode = (chunk: Buffer): Buffer | string =>
    protocol === BASE64_LOG ? chunk.toString('base64') : chunk
  return acceptWebSocket(request, protocol, async (socket) => {
    await sendMessage(socket, encode(Buffer.alloc(0)))
    for await (const chunk of log) await sendMessage(socket, encode(chunk))
  })
}

/** Carries the bytes of `backend` in the messages of a WebSocket, in both directions. */
export function tunnelOverWebSocket(
  request: ApiRequest,
  protocol: string,
  backend: Duplex,
): ApiResponse {
  return acceptWebSocket(request, protocol, async (socket) => {
    receiveInto(socket, backend, (message) => message)
    for await (const chunk of backend) await sendMessage(socket, chunk as Buffer)
  })
}
