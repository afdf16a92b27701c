import type { Duplex } from 'node:stream'
import { assert, tell, UNKNOWN_CLIENT } from '../../../base/index.ts'
import { decodeRequest, encodeFailure } from '../../answers.ts'
import { EncodedPieces } from '../../encoded-pieces.ts'
import {
  connectionBufferBytesMax,
  connectionQueueBytesMax,
  streamWindowBytes,
} from '../../limits.ts'
import { serverDeadlineMs } from '../../server-deadline.ts'
import { RpcError } from '../../status.ts'
import { callerGone, abortPaced } from '../../caller-gone.ts'
import type { Http2ConnectionEvents } from '../connection-events.ts'
import { FrameConnection } from '../frame-connection.ts'
import { StreamError } from '../errors.ts'
import { HeaderBudget } from './header-budget.ts'
import type { HeaderBlock, Http2RequestHead } from '../frames/header-block.ts'
import { HpackFieldKind, isPseudo } from '../hpack/field.ts'
import { ClientKeepalive } from '../client/client-keepalive.ts'
import { MessageQueue } from '../message-queue.ts'
import { MessageReader, type RpcMessageReceiver } from '../message-reader.ts'
import { PingEnforcer } from '../../ping-enforcer.ts'
import { readInPlace } from '../read-in-place.ts'
import { MESSAGE_COST_BYTES, ReceiveBudget } from '../receive-budget.ts'
import { answerPlainly } from './plain-exchange.ts'
import { requestHead } from './request-head.ts'
import type { SocketPeerIdentity } from '../../listener/socket-facts.ts'
import { commonNameOf } from '../../tls/common-name.ts'
import type { RpcRoute } from '../../route.ts'
import { sendPieces } from '../send-pieces.ts'
import { ServerCall, type ServerCallConnection } from './server-call.ts'
import { ServerInput } from './server-input.ts'
import { noGrpc, routeOf, type Http2ServerSharedState } from './server-share.ts'
import { streamsAllowed } from '../frames/settings.ts'
import { StallDetector } from './stall-detector.ts'
import { answerHead, errorHead, sharedAnswer, statusFields, statusOk } from '../status-fields.ts'

/** Enough for constant headers or trailers, and for a shared error. */
const SMALL_BLOCK_BYTES = 200
/** The limit on concurrent non-gRPC requests. Each needs an HTTP/1 relay, and browsers make few. */
const PLAIN_MAX = 100

/** Numbers the connections without an address, so that each gets its own share. */
let socketsOpened = 0

/** One client's connection: its calls and their handlers. */
export class Http2ServerConnection
  implements Http2ConnectionEvents<ServerCall>, ServerCallConnection, RpcMessageReceiver<ServerCall>
{
  readonly peer: string
  readonly commonName: string | undefined
  readonly isTrusted: boolean
  readonly #share: Http2ServerSharedState
  readonly #connection: FrameConnection<ServerCall>
  readonly #keepalive: ClientKeepalive
  readonly #pings: PingEnforcer
  /** Handlers that have not returned, also those whose caller is gone. */
  #running = 0
  /** The number of open non-gRPC requests. */
  #plain = 0
  readonly #heads: HeaderBudget
  readonly #received: ReceiveBudget
  readonly #reader: MessageReader<ServerCall>
  readonly #stalls: StallDetector

  constructor(socket: Duplex, share: Http2ServerSharedState) {
    const { remoteAddress, remotePort } = socket as SocketPeerIdentity
    this.peer =
      remoteAddress === undefined ? `unix:${++socketsOpened}` : `${remoteAddress}:${remotePort}`
    this.commonName = commonNameOf(socket)
    this.isTrusted = share.isTrusted === true
    this.#share = share
    this.#connection = new FrameConnection(socket, true, share.held, this)
    const { options } = share
    const halfOfAll = (options.heldBytesMax ?? 0) / 2
    this.#received = new ReceiveBudget(Math.max(connectionBufferBytesMax, halfOfAll))
    this.#reader = new MessageReader(options.receiveBytesMax, this.#received, share.held, this)
    this.#heads = new HeaderBudget(share.heads)
    const input = new ServerInput(
      this.#connection,
      () => options.shares?.clientOf(this) ?? UNKNOWN_CLIENT,
    )
    readInPlace(socket, (chunk) => share.reads.read(input, chunk))
    this.#connection.sendSettings(streamsAllowed(options.concurrentStreamsMax))
    this.#pings = new PingEnforcer(options.keepaliveMinTimeMs)
    this.#keepalive = new ClientKeepalive(options.keepaliveIntervalMs, options.keepaliveTimeoutMs, {
      wanted: () => true,
      ping: () => this.#connection.writer.ping(),
      dead: () => this.#connection.close('no answer to a ping'),
    })
    this.#keepalive.start()
    this.#stalls = new StallDetector(this.#connection, this.#keepalive)
  }

  /** A progress counter: queued reply bytes that have left the socket. */
  get sentBytes(): number {
    const { flow, socket } = this.#connection
    return flow.sentBytes - socket.writableLength
  }

  /** Refuses new calls and closes the connection after the last open one. */
  goAway(): void {
    this.#connection.sendGoaway('noError')
    this.#endWhenIdle()
  }

  close(): void {
    this.#connection.close('the server is stopping')
    // The connection may have closed earlier and still be flushing its last reply.
    this.#connection.socket.destroy()
  }

  /** Called every {@link handshakeMs}. */
  sweep(): void {
    this.#stalls.look()
  }

  onOpen(id: number, block: HeaderBlock, ended: boolean): ServerCall | undefined {
    const { options } = this.#share
    const head = requestHead(id, block)
    const open = Math.max(this.#running, this.#connection.streams.size)
    const { goingAway, flow } = this.#connection
    const full = open >= options.concurrentStreamsMax || flow.queuedBytes > connectionQueueBytesMax
    const isCrowded = !head.isGrpc && this.#plain >= PLAIN_MAX
    if (goingAway || full || isCrowded || !this.#heads.take(block.listBytes)) {
      throw new StreamError('refusedStream', 'no more calls', id)
    }
    const call = new ServerCall(id, flow.initialWindow, this, routeOf(head, this.#share), block)
    call.remoteEnded = ended
    this.#connection.streams.add(call)
    if (head.isGrpc) this.#begin(call, head)
    else {
      this.#plain += 1
      call.plain = answerPlainly(this.#connection, call, head, this.#share)
    }
    if (ended) this.#onEnd(call)
    return call
  }

  #begin(call: ServerCall, head: Http2RequestHead): void {
    const { route } = call
    const waitMs = head.timeoutMs === undefined ? undefined : serverDeadlineMs(head.timeoutMs)
    if (waitMs !== undefined) call.deadline = setTimeout(() => this.#late(call), waitMs)
    if (route.type === 'refused') this.#refuse(call, route.error)
    else if (route.type === 'bidi') this.#startBidi(call, route)
  }

  onHeaders(call: ServerCall, { fields }: HeaderBlock, ended: boolean): void {
    if (!ended) throw new StreamError('protocolError', 'trailers without END_STREAM', call.id)
    for (const { kind } of fields) {
      if (isPseudo(kind) || kind === HpackFieldKind.forbidden) {
        throw new StreamError('protocolError', 'a field that trailers cannot have', call.id)
      }
    }
    this.#onEnd(call)
  }

  onData(call: ServerCall, bytes: Buffer, start: number, end: number, ended: boolean): void {
    if (call.ended) {
      call.plain?.onData(bytes.subarray(start, end))
      this.#connection.credit(call, end - start)
    } else {
      try {
        this.#reader.read(call, bytes, start, end)
      } catch (error) {
        if (!(error instanceof RpcError)) throw error
        this.#refuse(call, error)
      }
      const full = call.requests !== undefined && call.requests.bytes > streamWindowBytes / 2
      if (full) call.withheld += end - start
      else this.#connection.credit(call, end - start)
    }
    if (ended) this.#onEnd(call)
  }

  onDrained(call: ServerCall): void {
    this.#pings.said()
    call.plain?.onRoom()
    call.wake()
  }

  onReset(call: ServerCall): void {
    clearTimeout(call.deadline)
    call.plain?.onGone()
    if (call.ended) return call.wake()
    this.#ended(call)
    abortPaced(call, callerGone)
  }

  onStreamOver({ headBytes, route }: ServerCall): void {
    if (route === noGrpc) this.#plain -= 1
    this.#heads.give(headBytes)
    this.#endWhenIdle()
  }

  onSettings(): void {}

  onAlive(): void {
    this.#keepalive.heard()
  }

  onPing(acknowledged: boolean): void {
    if (acknowledged || this.#pings.allows()) return
    this.#connection.fail('enhanceYourCalm', 'too_many_pings')
  }

  onGoaway(): void {
    this.#endWhenIdle()
  }

  onClosed(_reason: string, unreadBytes: number): void {
    this.#share.onUnread?.(unreadBytes)
    this.#heads.close()
    this.#keepalive.stop()
  }

  sendReply(call: ServerCall, reply: Uint8Array): void {
    this.#sendHead(call)
    this.#connection.flow.message(call, reply)
  }

  encodeReply(call: ServerCall, reply: unknown): void {
    const { route } = call
    assert(route.type !== 'refused', 'a refused call sends no reply')
    this.#sendHead(call)
    try {
      this.#connection.flow.encode(call, route.method.response, reply as object)
    } catch (error) {
      throw encodeFailure(error)
    }
  }

  onMessage(call: ServerCall, bytes: Uint8Array, start: number, end: number, isOwn: boolean): void {
    const { route } = call
    if (call.ended || route.type === 'refused') return
    const { request: codec } = route.method
    if (route.type === 'bidi') {
      const request = decodeRequest(codec, false, bytes, start, end, isOwn)
      const cost = end - start + MESSAGE_COST_BYTES
      this.#received.take(cost)
      call.requests?.push(request, cost)
    } else if (call.requested) {
      // grpc-go expects the end of the stream after one message.
      throw new RpcError('Internal', 'cardinality violation: more than one request')
    } else {
      call.requested = true
      const isUnary = route.type === 'unary'
      // A unary call waits for END_STREAM, which nearly always comes with the message. Answering
      // earlier would require resetting the stream.
      if (isUnary && !call.remoteEnded) return this.#reader.keep(call, bytes, start, end)
      const request = decodeRequest(codec, isUnary, bytes, start, end, isOwn)
      if (isUnary) call.request = request
      else this.#run(call, () => route.handler(request, call, call))
    }
  }

  onLetGo(call: ServerCall): void {
    const text = 'too many request bytes are queued, and this request has stalled the longest'
    this.#refuse(call, new RpcError('ResourceExhausted', text))
  }

  #onEnd(call: ServerCall): void {
    call.plain?.onWhole()
    call.requests?.end()
    if (call.ended) return
    const { route } = call
    if (call.part !== undefined || (!call.requested && route.type !== 'bidi')) {
      this.#refuse(call, new RpcError('Internal', 'unexpected EOF'))
    } else if (route.type === 'unary') this.#serveUnary(call, route)
  }

  #startBidi(call: ServerCall, route: Extract<RpcRoute, { type: 'bidi' }>): void {
    const requests = new MessageQueue((bytes) => this.#taken(call, bytes))
    call.requests = requests
    this.#run(call, () => route.handler(requests, call, call))
  }

  /** The handler has consumed a request, so the receive window can reopen. */
  #taken(call: ServerCall, bytes: number): void {
    this.#received.give(bytes)
    if (call.withheld === 0 || (call.requests?.bytes ?? 0) > streamWindowBytes / 4) return
    this.#connection.credit(call, call.withheld)
    call.withheld = 0
  }

  #serveUnary(call: ServerCall, route: Extract<RpcRoute, { type: 'unary' }>): void {
    this.#running += 1
    const late = call.kept?.message
    this.#reader.drop(call)
    let answer
    try {
      if (late !== undefined) call.request = decodeRequest(route.method.request, true, late)
      answer = route.handler(call.request, call)
    } catch (error) {
      return this.fail(call, error)
    } finally {
      // A write may wait long for its turn, and the garbage collector copies what stays alive.
      call.request = undefined
    }
    tell<unknown>(answer, call)
  }

  answer(call: ServerCall, reply: unknown): void {
    this.#returned(call)
    if (call.ended) return
    if (reply instanceof EncodedPieces) {
      this.#sendHead(call)
      return this.#run(call, () => sendPieces(this.#connection, call, reply))
    }
    try {
      call.send(reply)
    } catch (error) {
      return this.#finish(call, error)
    }
    this.#finish(call, undefined)
  }

  fail(call: ServerCall, error: unknown): void {
    this.#returned(call)
    this.#finish(call, error)
  }

  /** Drops the unread requests of a handler that has returned. */
  #returned(call: ServerCall): void {
    this.#running -= 1
    call.requests?.end()
    call.requests?.clear()
  }

  #run(call: ServerCall, handle: () => Promise<void>): void {
    this.#running += 1
    let handling
    try {
      handling = handle()
    } catch (error) {
      return this.fail(call, error)
    }
    handling.then(
      () => {
        this.#returned(call)
        this.#finish(call, undefined)
      },
      (error: unknown) => this.fail(call, error),
    )
  }

  /** Fails a call for a client error at once, regardless of the handler. */
  #refuse(call: ServerCall, error: RpcError): void {
    this.#finish(call, error)
    call.abort(error)
  }

  #late(call: ServerCall): void {
    const error = new RpcError('DeadlineExceeded', 'context deadline exceeded')
    // Data blocked by flow control might never leave, and the status would be stuck behind it.
    if (call.queuedBytes > 0) this.#connection.reset(call, 'cancel')
    this.#finish(call, error)
    call.abort(error)
  }

  /** Decides a call's status, which is sent after the queued replies. */
  #finish(call: ServerCall, error: unknown): void {
    if (call.ended) return
    this.#ended(call)
    call.wake()
    if (call.closed) return clearTimeout(call.deadline)
    // Go's client would report trailers inside a message as `Internal: unexpected EOF`.
    if (call.inMessage) this.#connection.reset(call, 'cancel')
    else if (call.queuedBytes === 0) this.#sendStatus(call, error)
    else this.#connection.flow.endAfterQueue(call, () => this.#sendStatus(call, error))
  }

  #ended(call: ServerCall): void {
    call.ended = true
    this.#reader.drop(call)
  }

  #sendHead(call: ServerCall): void {
    this.#pings.said()
    if (call.headed || call.closed) return
    call.headed = true
    this.#connection.writer.smallHeaders(call.id, SMALL_BLOCK_BYTES, answerHead, false)
  }

  #sendStatus(call: ServerCall, error: unknown): void {
    const { writer } = this.#connection
    clearTimeout(call.deadline)
    if (error === undefined) {
      this.#sendHead(call)
      writer.smallHeaders(call.id, SMALL_BLOCK_BYTES, statusOk, true)
    } else if (!call.headed && error instanceof RpcError && error.shared) {
      writer.smallHeaders(call.id, SMALL_BLOCK_BYTES, sharedAnswer(error), true)
    } else {
      writer.headers(call.id, errorHead(error, call.headed), statusFields(error), true)
    }
    this.#pings.said()
    this.#connection.localEnd(call)
    // Stop a client that is still sending.
    if (!call.closed) this.#connection.reset(call, 'noError')
  }

  #endWhenIdle(): void {
    const connection = this.#connection
    if (!connection.goingAway || connection.closed || connection.streams.size > 0) return
    connection.close('the last call has ended', true)
  }
}
