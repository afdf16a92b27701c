import type { ServerResponse } from 'node:http'
import type { Writable } from 'node:stream'

const LINE_END = Buffer.from('\r\n')
const LINE_FEED = 0x0a

/** Bytes as one chunk of an HTTP/1.1 answer. */
export function chunkOf(pieces: readonly Uint8Array[]): Uint8Array {
  const size = pieces.reduce((sum, { length }) => sum + length, 0)
  return Buffer.concat([Buffer.from(size.toString(16)), LINE_END, ...pieces, LINE_END])
}

/**
 * The answer that a watcher reads for as long as he watches. He is told everything in chunks, which
 * all share who are told the same: Node would frame them for each, and write each in four pieces.
 */
export class WatchStream {
  readonly #response: ServerResponse
  /** The connection itself: Node holds back what an answer writes until all others have theirs. */
  readonly #out: Writable
  /** Whoever speaks HTTP/1.0 takes the bytes as they are, until the connection ends. */
  readonly #hasChunks: boolean

  constructor(response: ServerResponse, mediaType: string) {
    response.writeHead(200, { 'content-type': mediaType })
    response.flushHeaders()
    this.#response = response
    // There is none yet for who has asked before he read the answer to another call.
    this.#out = response.socket ?? response
    this.#hasChunks = response.chunkedEncoding
    response.chunkedEncoding = false
  }

  /** He has not taken the last ones yet. */
  get isFull(): boolean {
    return this.#out.writableNeedDrain
  }

  onDrain(listener: () => void): void {
    this.#out.on('drain', listener)
    this.#response.once('close', () => this.#out.off('drain', listener))
  }

  onClose(listener: () => void): void {
    // Who has left before there was anything to tell does so only once.
    if (this.#response.destroyed) listener()
    else this.#response.once('close', listener)
  }

  write(chunk: Uint8Array): void {
    const bytes = this.#hasChunks ? chunk : chunk.subarray(chunk.indexOf(LINE_FEED) + 1, -2)
    this.#out.write(bytes)
  }

  end(): void {
    // Node writes the last chunk, which is empty.
    this.#response.chunkedEncoding = this.#hasChunks
    this.#response.end()
  }
}
