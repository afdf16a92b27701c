import type { Socket } from 'node:net'

/** The source is paused while this many bytes are queued. */
const QUEUE_BYTES_MAX = 256 * 1024

/** The state of one direction of a link. A hold also stops bytes that are already queued. */
export interface ProxyLinkState {
  /** Nothing is forwarded and neither end is notified, as when packets are dropped. */
  held: boolean
  delayMs: number
}

interface DelayedProxyChunk {
  /** Data, or how the stream ended. */
  readonly bytes: Buffer | 'end' | 'reset'
  readonly due: number
}

/**
 * Copies bytes from one socket to another. It can delay or hold them, but never loses or reorders
 * them, because TCP would retransmit. The end of the stream is queued like data.
 */
export class ChaosProxyPipe {
  readonly #source: Socket
  readonly #sink: Socket
  readonly #link: ProxyLinkState
  readonly #queue: DelayedProxyChunk[] = []
  #queuedBytes = 0
  #lastDue = 0
  #blocked = false
  #ended = false
  #timer: NodeJS.Timeout | undefined

  constructor(source: Socket, sink: Socket, link: ProxyLinkState) {
    this.#source = source
    this.#sink = sink
    this.#link = link
    source.on('data', (bytes: Buffer) => this.#take(bytes))
    source.on('end', () => this.#finish('end'))
    source.on('error', () => this.#finish('reset'))
    source.on('close', () => this.#finish('reset'))
  }

  /** Forwards the bytes that are due. Call it after changing the link state. */
  flush(): void {
    clearTimeout(this.#timer)
    while (!this.#link.held && !this.#blocked) {
      const piece = this.#queue[0]
      if (piece === undefined) break
      const waitMs = piece.due - performance.now()
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.flush(), waitMs)
        break
      }
      this.#queue.shift()
      this.#send(piece)
    }
    if (this.#queuedBytes < QUEUE_BYTES_MAX) this.#source.resume()
  }

  /** Resets the connection at both ends. */
  stop(): void {
    clearTimeout(this.#timer)
    reset(this.#source)
    reset(this.#sink)
  }

  #take(bytes: Buffer): void {
    this.#queuedBytes += bytes.length
    this.#push(bytes)
    if (this.#queuedBytes >= QUEUE_BYTES_MAX) this.#source.pause()
  }

  #finish(how: 'end' | 'reset'): void {
    if (this.#ended) return
    this.#ended = true
    this.#push(how)
  }

  #push(bytes: DelayedProxyChunk['bytes']): void {
    this.#lastDue = Math.max(performance.now() + this.#link.delayMs, this.#lastDue)
    this.#queue.push({ bytes, due: this.#lastDue })
    this.flush()
  }

  #send({ bytes }: DelayedProxyChunk): void {
    if (bytes === 'end') {
      this.#sink.end()
      return
    }
    if (bytes === 'reset') {
      reset(this.#sink)
      return
    }
    this.#queuedBytes -= bytes.length
    if (this.#sink.destroyed || this.#sink.write(bytes)) return
    this.#blocked = true
    this.#sink.once('drain', () => {
      this.#blocked = false
      this.flush()
    })
  }
}

/**
 * Resets a socket, or only destroys one that has ended its own side: libuv refuses to reset that,
 * and Node would wait for it forever on exit.
 */
function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}
