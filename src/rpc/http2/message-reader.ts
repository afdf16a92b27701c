import { gunzipSync, inflateSync } from 'node:zlib'
import { messageTooLarge } from '../answers.ts'
import { RpcError } from '../status.ts'
import type { RpcBufferBudget } from '../held-bytes.ts'
import type { ReceiveBudget } from './receive-budget.ts'
import { MESSAGE_HEAD_BYTES } from './send-flow.ts'
import type { UndecodedRpcMessage, PartialRpcMessage } from './http2-stream.ts'

/** The buffer for a message that spans frames has this size, or a multiple of what has arrived. */
const BODY_BYTES_FIRST = 64 * 1024
const BODY_GROWTH = 8
const EMPTY = Buffer.alloc(0)

/** The reader's view of one stream. */
export interface GrpcStreamReadState {
  /** The stream's `grpc-encoding`. */
  readonly encoding: string | undefined
  /** Replaces the reader's size limit for this stream. */
  readonly bytesMax?: number | undefined
  /** Whether the call has ended. */
  readonly ended: boolean
  /** The partly received message. Only the reader touches it. */
  part: PartialRpcMessage | undefined
  /** A complete message that waits for the end of its stream. */
  kept: UndecodedRpcMessage | undefined
}

/** Receives the messages. */
export interface RpcMessageReceiver<Source> {
  /** A complete message at `[start, end)`. It is valid only during the call, unless `isOwn`. */
  onMessage(source: Source, bytes: Uint8Array, start: number, end: number, isOwn: boolean): void
  /** A buffered message was evicted because the server holds too many bytes. */
  onLetGo(source: Source): void
}

/**
 * Splits the bodies of one connection's streams into gRPC messages. A message within one frame is
 * passed in place. Only a message that spans frames is buffered.
 */
export class MessageReader<Source extends GrpcStreamReadState> {
  readonly #bytesMax: number
  readonly #budget: ReceiveBudget
  readonly #held: RpcBufferBudget
  readonly #taker: RpcMessageReceiver<Source>

  /** Partial messages are charged to both `budget` and `held`. */
  constructor(
    bytesMax: number,
    budget: ReceiveBudget,
    held: RpcBufferBudget,
    taker: RpcMessageReceiver<Source>,
  ) {
    this.#bytesMax = bytesMax
    this.#budget = budget
    this.#held = held
    this.#taker = taker
  }

  /**
   * Processes body bytes. Throws RpcError if the budget is exhausted, and with grpc-go's text for
   * an oversized message or unsupported compression.
   */
  read(source: Source, bytes: Buffer, start: number, end: number): void {
    let at = start
    while (at < end && !source.ended) {
      if (source.part === undefined && end - at >= MESSAGE_HEAD_BYTES) {
        const length = this.#check(source, bytes, at)
        const from = at + MESSAGE_HEAD_BYTES
        if (length <= end - from) {
          const flag = bytes[at] ?? 0
          at = from + length
          this.#give(source, flag, bytes, from, at, false)
          continue
        }
      }
      at = this.#collect(source, bytes, at, end)
    }
  }

  /** Copies the message at `[start, end)` and keeps it until `drop` or eviction. */
  keep(source: Source, bytes: Uint8Array, start: number, end: number): void {
    const holding = this.#held.open(() => this.#taker.onLetGo(source))
    source.kept = { message: Buffer.from(bytes.subarray(start, end)), holding }
    holding.change(end - start)
  }

  /** Releases a stream's partial or kept message. */
  drop(source: Source): void {
    source.kept?.holding.close()
    source.kept = undefined
    if (source.part === undefined) return
    this.#budget.give(source.part.body.length)
    source.part.holding.close()
    source.part = undefined
  }

  #begin(source: Source): PartialRpcMessage {
    const holding = this.#held.open(() => {
      this.drop(source)
      this.#taker.onLetGo(source)
    })
    const head = Buffer.alloc(MESSAGE_HEAD_BYTES)
    return { head, headLength: 0, length: 0, body: EMPTY, bodyLength: 0, holding }
  }

  #collect(source: Source, bytes: Buffer, start: number, end: number): number {
    const part = (source.part ??= this.#begin(source))
    let at = start
    if (part.headLength < MESSAGE_HEAD_BYTES) {
      const count = Math.min(MESSAGE_HEAD_BYTES - part.headLength, end - at)
      bytes.copy(part.head, part.headLength, at, at + count)
      part.headLength += count
      at += count
      if (part.headLength < MESSAGE_HEAD_BYTES) return at
      part.length = this.#check(source, part.head, 0)
    }
    const count = Math.min(part.length - part.bodyLength, end - at)
    this.#reserve(part, part.bodyLength + count)
    if (part.holding.closed) return end
    part.holding.moved()
    bytes.copy(part.body, part.bodyLength, at, at + count)
    part.bodyLength += count
    at += count
    if (part.bodyLength < part.length) return at
    this.drop(source)
    this.#give(source, part.head[0] ?? 0, part.body, 0, part.length, true)
    return at
  }

  #reserve(part: PartialRpcMessage, bytes: number): void {
    if (bytes <= part.body.length) return
    const room = Math.max(bytes * BODY_GROWTH, BODY_BYTES_FIRST)
    const body = Buffer.allocUnsafe(Math.min(room, part.length))
    const held = part.body.length
    this.#budget.take(body.length - held)
    part.body.copy(body, 0, 0, part.bodyLength)
    part.body = body
    part.holding.change(body.length - held)
  }

  /** The length of the message whose head is at `at`. */
  #check(source: Source, bytes: Buffer, at: number): number {
    const flag = bytes[at] ?? 0
    const length = bytes.readUInt32BE(at + 1)
    if (flag > 1) {
      throw new RpcError('Internal', `grpc: received unexpected payload format ${flag}`)
    }
    const bytesMax = source.bytesMax ?? this.#bytesMax
    if (length > bytesMax) throw messageTooLarge(length, bytesMax)
    return length
  }

  #give(
    source: Source,
    flag: number,
    bytes: Buffer,
    start: number,
    end: number,
    isOwn: boolean,
  ): void {
    if (flag === 0) return this.#taker.onMessage(source, bytes, start, end, isOwn)
    const plain = this.#inflate(source.encoding, bytes.subarray(start, end))
    this.#taker.onMessage(source, plain, 0, plain.length, false)
  }

  #inflate(encoding = 'identity', body: Uint8Array): Uint8Array {
    const inflate = inflaters.get(encoding)
    if (encoding === 'identity') {
      const text = 'grpc: compressed flag set with identity or empty encoding'
      throw new RpcError('Internal', text)
    }
    if (inflate === undefined) {
      const text = `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`
      throw new RpcError('Unimplemented', text)
    }
    try {
      return inflate(body, { maxOutputLength: this.#bytesMax })
    } catch (error) {
      throw inflateError(error, this.#bytesMax)
    }
  }
}

type MessageDecompressor = (bytes: Uint8Array, options: { maxOutputLength: number }) => Uint8Array

const inflaters: ReadonlyMap<string, MessageDecompressor> = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
])

/** The value of `grpc-accept-encoding`. */
export const acceptedEncodings = 'identity,deflate,gzip'

function inflateError(error: unknown, bytesMax: number): RpcError {
  if (error instanceof RangeError) {
    const text = `grpc: received message after decompression larger than max ${bytesMax}`
    return new RpcError('ResourceExhausted', text, { cause: error })
  }
  const text = `grpc: failed to decompress the received message: ${String(error)}`
  return new RpcError('Internal', text, { cause: error })
}
