import type { Later } from '../base/index.ts'
import type { Encodable, Services } from '../proto/generated/messages.ts'
import type { EncodedPieces } from './encoded-pieces.ts'

/** The context that a handler receives with each call. */
export interface RpcCallContext {
  /** Whether the call was aborted. Cheaper than using `signal`. */
  readonly aborted: boolean
  /** Aborts when the caller cancels, goes away, or its deadline passes. */
  readonly signal: AbortSignal
  /** Request metadata: names in lower case, values of one name joined by `, `, `-bin` as base64. */
  readonly metadata: ReadonlyMap<string, string>
  /** Whether `metadata` has a name. It is cheaper, for a check that every call passes. */
  hasMetadata?(name: string): boolean
  /** The caller's address, for logs. */
  readonly peer: string
  /** The common name of the client's verified certificate. */
  readonly commonName?: string | undefined
  /** True for a caller in this process or its child that has done its own authorization. */
  readonly isTrusted?: boolean
}

/** Receives the replies of a streaming call. */
export interface ReplySink<Res> {
  /**
   * Queues one reply. Returns false when the stream's queue is full: await `drained()` before
   * sending more. After the call has ended it drops the reply and returns false.
   */
  send(reply: Encodable<Res>): boolean
  /** Like `send`, for an encoded `Res`. The bytes may be shared between streams. */
  sendEncoded(reply: Uint8Array): boolean
  /** Resolves when `send` may go on, or the call has ended. */
  drained(): Promise<void>
  /** Bytes queued and not yet taken by the socket. */
  readonly queuedBytes: number
}

/** One reply, encoded or not. */
export type RpcReply<Res> = Encodable<Res> | EncodedPieces<Res>

/** A reply that is available now or later. */
export type RpcHandlerResult<Res> = RpcReply<Res> | Promise<RpcReply<Res>> | Later<RpcReply<Res>>

/** One request, one reply. Throws {@link RpcError} for any other status than OK. */
export type UnaryHandler<Req, Res> = (request: Req, call: RpcCallContext) => RpcHandlerResult<Res>

/** One request, many replies. Resolving ends the call with OK. */
export type ServerStreamHandler<Req, Res> = (
  request: Req,
  replies: ReplySink<Res>,
  call: RpcCallContext,
) => Promise<void>

/** Many requests, any number of replies. Resolving ends the call with OK. */
export type BidiHandler<Req, Res> = (
  requests: AsyncIterable<Req>,
  replies: ReplySink<Res>,
  call: RpcCallContext,
) => Promise<void>

/** The kind of handler that a method's shape asks for (`requestStream`, `responseStream`). */
export type RpcHandlerOf<M> = M extends {
  request: infer Req
  response: infer Res
  requestStream: infer In
  responseStream: infer Out
}
  ? In extends true
    ? BidiHandler<Req, Res>
    : Out extends true
      ? ServerStreamHandler<Req, Res>
      : UnaryHandler<Req, Res>
  : never

/** All methods of one service, as functions over plain data. */
export type ServiceImplementation<Name extends keyof Services> = {
  readonly [Method in keyof Services[Name]]: RpcHandlerOf<Services[Name][Method]>
}

/**
 * What a server serves, by full service name. A service or method that is absent answers
 * Unimplemented, as gRPC does.
 */
export type RpcServiceTable = {
  readonly [Name in keyof Services]?: Partial<ServiceImplementation<Name>>
}
