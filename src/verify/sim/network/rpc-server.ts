import { errorText, type RaftPeerHandler } from '../../../base/index.ts'
import { methodByPath, type Method } from '../../../proto/index.ts'
import {
  deadlineExceeded,
  parseTimeout,
  RpcError,
  serverDeadlineMs,
  wholeReply,
  type BidiHandler,
  type RpcCallContext,
  type ReplySink,
  type ServerStreamHandler,
  type RpcServiceTable,
  type UnaryHandler,
} from '../../../rpc/index.ts'
import type { SimHost } from '../host.ts'
import { SimStreamQueue } from './sim-stream-queue.ts'
import { packStream, unpackCall, unpackOpening } from './stream-wire.ts'

/** The network calls that implement a stream. */
export const STREAM_CALLS = {
  open: 'open',
  send: 'send',
  end: 'end',
  next: 'next',
  leave: 'leave',
} as const

/** The simulated network has no connections, so a call may name its own address and port. */
export const PEER_METADATA = 'sim-peer'

/** Queued replies at which `send` signals backpressure. It is low so that watches lag. */
const REPLIES_MAX = 8

/** Node's timers count whole milliseconds, and so fire up to this much early. */
const TIMER_EARLY_MS = 2

type SimRpcServerHost = Pick<SimHost, 'clock' | 'name' | 'random'>

interface SimServerStream {
  readonly method: Method
  readonly requests: SimStreamQueue<Uint8Array>
  readonly replies: SimStreamQueue<Uint8Array>
  readonly abort: AbortController
}

/** Serves gRPC services on the simulated network. Each network call is one step of an RPC. */
export function rpcHandler(services: RpcServiceTable, host: SimRpcServerHost): RaftPeerHandler {
  const streams = new Map<string, SimServerStream>()
  return {
    onFrame: () => {},
    onUpload: () => Promise.reject(new RpcError('Unimplemented', 'an rpc is not uploaded')),
    onCall: async (name, bytes, signal) => {
      const { body, metadata } = unpackCall(bytes)
      const peer = metadata.get(PEER_METADATA) ?? host.name
      switch (name) {
        case STREAM_CALLS.open: {
          const { id, path } = unpackOpening(body)
          streams.set(id, openStream(services, methodAt(path), { peer, metadata }))
          return new Uint8Array(0)
        }
        // As in gRPC, writing to an ended stream is no error: the client reads its status.
        case STREAM_CALLS.send: {
          const { id, rest } = unpackOpening(body)
          streams.get(id)?.requests.push(rest)
          return new Uint8Array(0)
        }
        case STREAM_CALLS.end: {
          streams.get(unpackOpening(body).id)?.requests.end()
          return new Uint8Array(0)
        }
        case STREAM_CALLS.next: {
          const { id } = unpackOpening(body)
          return nextReplies(streams, id, signal)
        }
        case STREAM_CALLS.leave: {
          leave(streams, unpackOpening(body).id)
          return new Uint8Array(0)
        }
        default:
          return withDeadline(host, metadata.get('grpc-timeout'), signal, (callSignal) =>
            unary(services, methodAt(name), body, contextOf(callSignal, { peer, metadata })),
          )
      }
    },
  }
}

/** What a handler knows about its caller. */
type SimCallerInfo = Pick<RpcCallContext, 'peer' | 'metadata'>

function contextOf(signal: AbortSignal, caller: SimCallerInfo): RpcCallContext {
  return {
    signal,
    ...caller,
    get aborted() {
      return signal.aborted
    },
  }
}

/** Ends a call that has a `grpc-timeout` when the real engines do. */
function withDeadline(
  { clock, random }: SimRpcServerHost,
  grpcTimeout: string | undefined,
  signal: AbortSignal,
  handle: (signal: AbortSignal) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const timeoutMs = grpcTimeout === undefined ? undefined : parseTimeout(grpcTimeout)
  const waitMs = timeoutMs === undefined ? undefined : serverDeadlineMs(timeoutMs)
  if (waitMs === undefined) return handle(signal)
  const abort = new AbortController()
  signal.addEventListener('abort', () => abort.abort(signal.reason), { once: true })
  return new Promise((resolve, reject) => {
    const timer = clock.after(Math.max(waitMs - TIMER_EARLY_MS * random.next(), 0), () => {
      const error = deadlineExceeded()
      reject(error)
      abort.abort(error)
    })
    void handle(abort.signal)
      .then(resolve, reject)
      .finally(() => timer.cancel())
  })
}

async function unary(
  services: RpcServiceTable,
  method: Method,
  body: Uint8Array,
  call: RpcCallContext,
): Promise<Uint8Array> {
  const handler = handlerOf(services, method) as UnaryHandler<unknown, unknown>
  return wholeReply(method.response, await handler(method.request.decode(body), call))
}

function openStream(
  services: RpcServiceTable,
  method: Method,
  caller: SimCallerInfo,
): SimServerStream {
  const abort = new AbortController()
  const stream: SimServerStream = {
    method,
    requests: new SimStreamQueue(),
    replies: new SimStreamQueue(),
    abort,
  }
  const call = contextOf(abort.signal, caller)
  const sink = sinkOf(stream)
  serve(services, stream, sink, call).then(
    () => stream.replies.end(),
    (error: unknown) => stream.replies.fail(error),
  )
  return stream
}

async function serve(
  services: RpcServiceTable,
  { method, requests }: SimServerStream,
  sink: ReplySink<unknown>,
  call: RpcCallContext,
): Promise<void> {
  const handler = handlerOf(services, method)
  const decoded = decode(method, requests)
  if (method.requestStream) {
    return (handler as BidiHandler<unknown, unknown>)(decoded, sink, call)
  }
  for await (const request of decoded) {
    return (handler as ServerStreamHandler<unknown, unknown>)(request, sink, call)
  }
}

async function* decode(method: Method, requests: AsyncIterable<Uint8Array>): AsyncGenerator {
  for await (const bytes of requests) yield method.request.decode(bytes)
}

function sinkOf({ method, replies }: SimServerStream): ReplySink<unknown> {
  const sendEncoded = (bytes: Uint8Array): boolean => {
    replies.push(bytes)
    return replies.length < REPLIES_MAX
  }
  return {
    send: (reply) => sendEncoded(method.response.encode(reply)),
    sendEncoded,
    drained: () => replies.drained(),
    get queuedBytes() {
      return replies.length
    },
  }
}

/** Waits for replies. The last batch includes the stream's status. */
async function nextReplies(
  streams: Map<string, SimServerStream>,
  id: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const stream = streams.get(id)
  if (stream === undefined) throw new RpcError('Unavailable', 'the stream is gone')
  const gone = (): void => leave(streams, id)
  signal.addEventListener('abort', gone, { once: true })
  const { items, ended } = await stream.replies.take()
  signal.removeEventListener('abort', gone)
  if (ended === undefined) return packStream(items, undefined)
  streams.delete(id)
  const { error } = ended
  if (error === undefined) return packStream(items, { code: 'OK', message: '' })
  const code = error instanceof RpcError ? error.code : 'Unknown'
  return packStream(items, { code, message: errorText(error) })
}

/** Cancels a stream whose caller has gone. */
function leave(streams: Map<string, SimServerStream>, id: string): void {
  streams.get(id)?.abort.abort(new RpcError('Canceled', 'the caller went away'))
  streams.delete(id)
}

function methodAt(path: string): Method {
  const method = methodByPath(path)
  if (method === undefined) throw new RpcError('Unimplemented', `unknown method ${path}`)
  return method
}

function handlerOf(services: RpcServiceTable, { service, name }: Method): unknown {
  const handler = (services[service] as Readonly<Record<string, unknown>> | undefined)?.[name]
  if (handler === undefined) throw new RpcError('Unimplemented', `unknown method ${name}`)
  return handler
}
