import type { Method } from '../../../proto/index.ts'
import type { RpcCallOptions } from '../../engine.ts'
import type { RpcError } from '../../status.ts'
import type { HpackHeaderField } from '../hpack/field.ts'
import { Http2Stream } from '../http2-stream.ts'

/** Receives the events of a client call. */
export interface GrpcClientCallListener {
  readonly method: Method
  readonly options: RpcCallOptions
  /** The call has a stream, so buffered requests can be sent. */
  onOpen(connection: ClientCallConnection, call: ClientCall): void
  /** One reply at `[start, end)`, valid only during this callback. Throws RpcError. */
  onMessage(bytes: Uint8Array, start: number, end: number): void
  /** The send queue is down to half its limit. */
  onDrained(): void
  /** Called once, when the call ends. */
  onEnd(error: RpcError | undefined): void
  /** Bytes of replies that have not been read yet. */
  readonly waitingBytes: number
}

/** The connection operations that a call uses. */
export interface ClientCallConnection {
  send(call: ClientCall, message: Uint8Array): void
  /** Sends the final message and half-closes the stream. */
  sendLast(call: ClientCall, message: Uint8Array): void
  end(call: ClientCall): void
  cancel(call: ClientCall): void
  /** The reader has consumed replies, so the receive window can reopen. */
  taken(call: ClientCall): void
}

/** One call on its connection. */
export class ClientCall extends Http2Stream {
  readonly owner: GrpcClientCallListener
  /** The client never asks for compressed replies. */
  readonly encoding: undefined = undefined
  /** Whether the response headers have arrived. */
  headed = false
  ended = false
  /** Window credit held back until the reader catches up. */
  withheld = 0
  /** The error for a response that is not gRPC. */
  httpError: RpcError | undefined = undefined
  trailers: readonly HpackHeaderField[] = []

  constructor(id: number, sendWindow: number, owner: GrpcClientCallListener) {
    super(id, sendWindow)
    this.owner = owner
  }

  get bytesMax(): number | undefined {
    return this.owner.options.replyBytesMax
  }
}
