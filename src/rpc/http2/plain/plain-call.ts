import { Fifo } from '../../../base/index.ts'
import type { FrameConnection } from '../frame-connection.ts'
import { StreamError } from '../errors.ts'
import { HpackFieldKind, type HpackHeaderField } from '../hpack/field.ts'
import { Http2Stream } from '../http2-stream.ts'

/** The start of a response. The values of a repeated header are joined by commas. */
export interface PlainResponseHead {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
}

/** One HTTP request of a client, and its response. */
export class PlainCall extends Http2Stream {
  /** Called once, when the response is complete or has failed. */
  onEnd: (() => void) | undefined = undefined
  readonly #connection: FrameConnection<PlainCall>
  readonly #head = Promise.withResolvers<PlainResponseHead | undefined>()
  readonly #chunks = new Fifo<Buffer>()
  #hasHead = false
  #outcome: 'open' | 'complete' | Error = 'open'
  #wakeReader: (() => void) | undefined

  constructor(id: number, connection: FrameConnection<PlainCall>) {
    super(id, connection.flow.initialWindow)
    this.#connection = connection
  }

  /** Resolves with undefined if the server did not process the request. */
  get head(): Promise<PlainResponseHead | undefined> {
    return this.#head.promise
  }

  /** The next part of the body; undefined at its end. The server may send only a window ahead. */
  async read(): Promise<Uint8Array | undefined> {
    for (;;) {
      const chunk = this.#chunks.shift()
      if (chunk !== undefined) {
        this.#connection.credit(this, chunk.length)
        return chunk
      }
      if (this.#outcome === 'complete') return undefined
      if (this.#outcome !== 'open') throw this.#outcome
      await new Promise<void>((resolve) => (this.#wakeReader = resolve))
    }
  }

  /** Ends the request, unless its response is complete. `head` or `read` rejects with `error`. */
  fail(error: Error): void {
    if (!this.#hasHead) this.#head.reject(error)
    this.#end(error)
  }

  /** For the connection: the server did not process the request. */
  refuse(): void {
    this.#head.resolve(undefined)
    this.#end(new Error('the server refused the stream'))
  }

  /** For the connection: an interim response, the response's head, or its trailers. */
  headers(fields: readonly HpackHeaderField[], ended: boolean): void {
    if (this.#hasHead) {
      if (!ended) throw new StreamError('protocolError', 'trailers without END_STREAM', this.id)
      return this.#end('complete')
    }
    const [first, ...others] = fields
    const status = first?.kind === HpackFieldKind.status ? Number(first.value) : Number.NaN
    if (status < 200 && !ended) return
    if (!(status >= 200)) throw new StreamError('protocolError', 'no final status', this.id)
    const headers: Record<string, string> = {}
    for (const { name, value, kind } of others) {
      headers[name] = Object.hasOwn(headers, name) ? `${headers[name]}, ${value}` : value
      if (kind === HpackFieldKind.contentLength) this.contentLength = Number(value)
    }
    this.#hasHead = true
    this.#head.resolve({ status, headers })
    if (ended) this.#end('complete')
  }

  /** For the connection: a part of the body, which is valid only during this call. */
  data(bytes: Buffer, ended: boolean): void {
    if (!this.#hasHead) throw new StreamError('protocolError', 'DATA before HEADERS', this.id)
    if (bytes.length > 0) this.#chunks.push(Buffer.from(bytes))
    if (ended) this.#end('complete')
    else this.#wakeReader?.()
  }

  #end(outcome: 'complete' | Error): void {
    if (this.#outcome !== 'open') return
    this.#outcome = outcome
    if (outcome !== 'complete' || !this.localEnded) this.#connection.reset(this, 'cancel')
    this.#wakeReader?.()
    this.onEnd?.()
  }
}
