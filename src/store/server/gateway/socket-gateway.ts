import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import { loadPackage } from '../../../base/packages/index.ts'
import type { Codec } from '../../../proto/index.ts'
import { drained, type EncodedPieces } from '../../../rpc/index.ts'
import { HttpCall } from './http-call.ts'
import { refusalOf } from './refusal.ts'
import { messageText, pieceTexts } from './reply-text.ts'
import type { GatewayReplyWriter } from './run-call.ts'

/** Serves one call. Rejects with the error for the client. */
export type ServeWebSocketCall = (
  body: AsyncIterable<Buffer>,
  call: HttpCall,
  carrier: GatewayReplyWriter,
) => Promise<void>

/**
 * Serves calls over websockets, with one message per request and reply. Browsers cannot set
 * headers, so a token may come as the subprotocol after `Bearer`, or in a cookie.
 */
export class WebSocketGateway {
  readonly #textBytesMax: number

  /** `textBytesMax` limits one message from a client. */
  constructor(textBytesMax: number) {
    this.#textBytesMax = textBytesMax
  }

  accept(request: IncomingMessage, socket: Duplex, head: Buffer, serve: ServeWebSocketCall): void {
    const { WebSocketServer } = loadPackage('ws')
    const server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      maxPayload: this.#textBytesMax,
      handleProtocols: (offered) => (offered.has('Bearer') ? 'Bearer' : false),
    })
    server.handleUpgrade(request, socket, head, (client) => {
      void serveSocket(request, client, serve)
    })
  }
}

async function serveSocket(
  request: IncomingMessage,
  client: WebSocket,
  serve: ServeWebSocketCall,
): Promise<void> {
  const stream = loadPackage('ws').createWebSocketStream(client, { decodeStrings: false })
  // The close code already reports errors such as an oversized message to the client.
  stream.on('error', () => {})
  const carrier = new WebSocketReplyWriter(stream)
  try {
    const call = new HttpCall(request, tokenOf(request))
    client.once('close', () => call.abort())
    // If the replies are complete but unread, an abort must drop them to free their memory.
    call.signal.addEventListener('abort', () => stream.writableEnded && client.terminate())
    const body = stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>
    await serve(body, call, carrier)
  } catch (error) {
    carrier.line(JSON.stringify({ error: refusalOf(error).body }))
  }
  stream.end()
  // Discard further input, so that the client's close frame is read.
  stream.resume()
}

function tokenOf({ headers }: IncomingMessage): string | undefined {
  const cookie = /(?:^|;\s*)token=([^;]*)/.exec(headers.cookie ?? '')?.[1]
  const offered = /^Bearer,\s*(.*)$/.exec(headers['sec-websocket-protocol'] ?? '')?.[1]
  const token = cookie ?? offered
  return token === undefined ? headers.authorization : `Bearer ${token.trim()}`
}

class WebSocketReplyWriter implements GatewayReplyWriter {
  readonly #stream: Duplex

  constructor(stream: Duplex) {
    this.#stream = stream
  }

  get queuedBytes(): number {
    return this.#stream.writableLength
  }

  async answer<Res>(codec: Codec<Res>, reply: Uint8Array | EncodedPieces<Res>): Promise<void> {
    if (reply instanceof Uint8Array) return void this.line(messageText(codec, reply))
    const texts: string[] = []
    for await (const text of pieceTexts(codec, reply)) texts.push(text)
    this.line(texts.join(''))
  }

  line(text: string): boolean {
    return !this.#stream.destroyed && !this.#stream.writableEnded && this.#stream.write(text)
  }

  drained(): Promise<void> {
    return drained(this.#stream)
  }
}
