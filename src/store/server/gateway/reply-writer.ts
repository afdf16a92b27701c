import type { ServerResponse } from 'node:http'
import type { Codec } from '../../../proto/index.ts'
import { drained, type EncodedPieces } from '../../../rpc/index.ts'
import { refusalOf } from './refusal.ts'
import { messageText, pieceTexts } from './reply-text.ts'
import type { GatewayReplyWriter } from './run-call.ts'

const JSON_TYPE = 'application/json'

/** Writes a call's replies to an HTTP response. */
export class ReplyWriter implements GatewayReplyWriter {
  /** Whether the body is a stream of lines, of which the last may be an error. */
  streams = false
  readonly #response: ServerResponse

  constructor(response: ServerResponse) {
    this.#response = response
  }

  get queuedBytes(): number {
    return this.#response.writableLength
  }

  async answer<Res>(codec: Codec<Res>, reply: Uint8Array | EncodedPieces<Res>): Promise<void> {
    if (reply instanceof Uint8Array) return this.#whole(200, messageText(codec, reply))
    this.#head(200)
    for await (const text of pieceTexts(codec, reply)) {
      if (!this.#response.write(text)) await this.drained()
    }
  }

  line(text: string): boolean {
    // A reply can follow the refusal of a later request. A write after the end would be fatal.
    if (this.#response.destroyed || this.#response.writableEnded) return false
    if (!this.#response.headersSent) this.#head(200)
    return this.#response.write(`${text}\n`)
  }

  drained(): Promise<void> {
    return drained(this.#response)
  }

  /** Ends a stream, even an empty one, or a reply that was sent in pieces. */
  end(): void {
    if (this.#response.writableEnded) return
    if (!this.#response.headersSent) this.#head(200)
    this.#response.end()
  }

  refuse(error: unknown): void {
    const response = this.#response
    if (response.destroyed || response.writableEnded) return
    // The rest of the request will not be read, so the connection cannot be reused.
    if (!response.req.complete) response.shouldKeepAlive = false
    const { status, body } = refusalOf(error)
    // Once a unary reply has started, only a broken connection can signal the failure.
    if (response.headersSent && !this.streams) return void response.destroy()
    if (this.streams) {
      if (!response.headersSent) this.#head(status)
      return void response.end(`${JSON.stringify({ error: body })}\n`)
    }
    if (status === 401) response.setHeader('www-authenticate', body.message)
    this.#whole(status, JSON.stringify(body))
  }

  #head(status: number): void {
    this.#response.writeHead(status, { 'content-type': JSON_TYPE })
  }

  #whole(status: number, text: string): void {
    const headers = { 'content-type': JSON_TYPE, 'content-length': Buffer.byteLength(text) }
    this.#response.writeHead(status, headers).end(text)
  }
}
