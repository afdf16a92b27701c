import { Fifo } from '../../base/index.ts'
import { streamWindowBytes } from '../limits.ts'
import type { RpcBufferReservation } from '../held-bytes.ts'

/** A message kept in wire form. Decoded, one made of empty fields takes fifty times the memory. */
export interface UndecodedRpcMessage {
  readonly message: Uint8Array
  readonly holding: RpcBufferReservation
}

/** A partly received message. Its buffer grows with the data, not with the declared length. */
export interface PartialRpcMessage {
  readonly head: Buffer
  headLength: number
  length: number
  body: Buffer
  bodyLength: number
  readonly holding: RpcBufferReservation
}

/** Bytes that wait for the other side's windows. */
interface PendingSendBytes {
  readonly bytes: Uint8Array
  at: number
}

/** The state of one HTTP/2 stream, which its connection updates. */
export class Http2Stream {
  readonly id: number
  /** The flow-control windows, in bytes. */
  sendWindow: number
  receiveWindow = streamWindowBytes
  /** Receive window not yet announced in a WINDOW_UPDATE. */
  uncredited = 0
  /** Whether the peer, or this side, has half-closed the stream. */
  remoteEnded = false
  localEnded = false
  /** Whether the connection has removed the stream. */
  closed = false
  /** Half-closes the stream once its queue is empty. */
  ending: (() => void) | undefined = undefined
  queuedBytes = 0
  /** The declared content-length, and the body bytes received so far. */
  contentLength: number | undefined = undefined
  contentSeen = 0
  /** A partly received message. */
  part: PartialRpcMessage | undefined = undefined
  /** A message that waits for the end of the stream. */
  kept: UndecodedRpcMessage | undefined = undefined
  /** Created lazily, because most streams never queue. */
  #queue: Fifo<PendingSendBytes> | undefined = undefined

  constructor(id: number, sendWindow: number) {
    this.id = id
    this.sendWindow = sendWindow
  }

  /** The first queued chunk, if any. */
  get front(): PendingSendBytes | undefined {
    return this.#queue?.at(0)
  }

  enqueue(bytes: Uint8Array): void {
    this.#queue ??= new Fifo()
    this.#queue.push({ bytes, at: 0 })
    this.queuedBytes += bytes.length
  }

  /** `count` bytes of the front have been sent. */
  sent(count: number): void {
    const pending = this.front
    if (pending === undefined) return
    pending.at += count
    this.queuedBytes -= count
    if (pending.at === pending.bytes.length) this.#queue?.shift()
  }

  dropQueue(): void {
    this.#queue = undefined
    this.queuedBytes = 0
  }
}
