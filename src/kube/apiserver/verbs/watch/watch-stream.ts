import type { ServerResponse } from 'node:http'
import type { Writable } from 'node:stream'

const LINE_END = Buffer.from('\r\n')
const LINE_FEED = 0x0a

/** Frames bytes as one HTTP/1.1 chunk. */
export function chunkOf(pieces: readonly Uint8Array[]): Uint8Array {
  const size = pieces.reduce((sum, { length }) => sum + length, 0)
  return Buffer.concat([Buffer.from(size.toString(16)), LINE_END, ...pieces, LINE_END])
}

/**
 * The response stream of a watch. It takes ready-framed chunks, which watchers share. Node would
 * frame each chunk per watcher, and write it in four pieces.
 */
export class WatchStream {
  readonly #response: ServerResponse
  /**
   * The socket itself: Node would defer a response's writes until all watchers have been served.
   */
  readonly #out: Writable
  /** False for HTTP/1.0 clients, which read unframed bytes until the connection closes. */
  readonly #hasChunks: boolean

  constructor(response: ServerResponse, mediaType: string) {
    response.writeHead(200, { 'content-type': mediaType })
    response.flushHeaders()
    this.#response = response
    // A pipelined request has no socket until the previous response is complete.
    this.#out = response.socket ?? response
    this.#hasChunks = response.chunkedEncoding
    response.chunkedEncoding = false
  }

  /** Whether the client is applying backpressure. */
  get isFull(): boolean {
    return this.#out.writableNeedDrain
  }

  onDrain(listener: () => void): void {
    this.#out.on('drain', listener)
    this.#response.once('close', () => this.#out.off('drain', listener))
  }

  onClose(listener: () => void): void {
    // If the client has already disconnected, `close` is not emitted again.
    if (this.#response.destroyed) listener()
    else this.#response.once('close', listener)
  }

  write(chunk: Uint8Array): void {
    const bytes = this.#hasChunks ? chunk : chunk.subarray(chunk.indexOf(LINE_FEED) + 1, -2)
    this.#out.write(bytes)
  }

  end(): void {
    // Lets Node write the terminating empty chunk.
    this.#response.chunkedEncoding = this.#hasChunks
    this.#response.end()
  }
}
