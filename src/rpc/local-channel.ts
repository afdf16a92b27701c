import { setMaxListeners } from 'node:events'
import { TIMER_MS_MAX } from '../base/index.ts'
import type { Codec, Encodable, Method } from '../proto/index.ts'
import {
  canceled,
  deadlineExceeded,
  encodeReply,
  messageTooLarge,
  unknownMethod,
  wholeReply,
} from './answers.ts'
import { EncodedPieces } from './encoded-pieces.ts'
import type { RpcCallOptions, RpcChannel, ClientStream } from './engine.ts'
import type { RpcCallContext, ReplySink, RpcServiceTable } from './handler.ts'
import { MessageQueue } from './http2/message-queue.ts'
import { streamQueueBytesMax } from './limits.ts'
import { routesOf, type RpcRoute } from './route.ts'
import type { RpcError } from './status.ts'

const NO_METADATA: ReadonlyMap<string, string> = new Map()

/**
 * A channel to services in this process. Calls behave as over a connection, including message
 * encoding. With `isTrusted` they bypass authentication and authorization.
 */
export function localChannel(services: RpcServiceTable, isTrusted = false): RpcChannel {
  const routes = routesOf(services)
  const names = new Set(Object.keys(services))
  const closing = new AbortController()
  // Every running call adds a listener.
  setMaxListeners(0, closing.signal)
  const find = (path: string): RpcRoute => {
    const route = routes.get(path)
    if (route === undefined) throw unknownMethod(path, names)
    return route
  }
  return {
    unary: async (method, request, options = {}) => {
      const route = find(method.path)
      if (route.type !== 'unary') throw unknownMethod(method.path, names)
      const call = new LocalChannelCall(options, closing.signal, isTrusted)
      try {
        const asked = method.request.decode(method.request.encode(request))
        const reply = await Promise.race([route.handler(asked, call), call.ended])
        const { replyBytesMax = Infinity } = options
        if (reply instanceof EncodedPieces) call.checkLength(reply.length, replyBytesMax)
        const bytes = await wholeReply(method.response as Codec<unknown>, reply)
        call.checkLength(bytes.length, replyBytesMax)
        return method.response.decode(bytes)
      } finally {
        call.end()
      }
    },
    stream: (method, options = {}) => {
      return localStream(
        find(method.path),
        method,
        new LocalChannelCall(options, closing.signal, isTrusted),
      )
    },
    close: () => closing.abort(),
  }
}

/** One call as its handler sees it. */
class LocalChannelCall implements RpcCallContext {
  readonly peer = 'local'
  readonly isTrusted: boolean
  readonly metadata: ReadonlyMap<string, string>
  /** Rejects on cancellation, at the deadline, or when the channel closes. */
  readonly ended: Promise<never>
  readonly #ending = new AbortController()
  readonly #signals: readonly AbortSignal[]
  readonly #timer: NodeJS.Timeout | undefined
  readonly #onAbort = (): void => this.abort(canceled(undefined))

  constructor(
    { signal, metadata, deadlineMs }: RpcCallOptions,
    closing: AbortSignal,
    isTrusted: boolean,
  ) {
    this.isTrusted = isTrusted
    this.metadata = metadata ?? NO_METADATA
    const { promise, reject } = Promise.withResolvers<never>()
    this.ended = promise
    promise.catch(() => undefined)
    this.signal.addEventListener('abort', () => reject(this.signal.reason), { once: true })
    this.#signals = signal === undefined ? [closing] : [closing, signal]
    for (const one of this.#signals) one.addEventListener('abort', this.#onAbort)
    if (this.#signals.some((one) => one.aborted)) this.#onAbort()
    if (deadlineMs !== undefined && deadlineMs <= TIMER_MS_MAX) {
      this.#timer = setTimeout(() => this.abort(deadlineExceeded()), deadlineMs)
    }
  }

  get signal(): AbortSignal {
    return this.#ending.signal
  }

  get aborted(): boolean {
    return this.signal.aborted
  }

  abort(reason: RpcError): void {
    this.#ending.abort(reason)
  }

  /** Throws for a reply that is too large. Aborting makes the handler release what it holds. */
  checkLength(length: number, bytesMax: number): void {
    if (length <= bytesMax) return
    const error = messageTooLarge(length, bytesMax)
    this.abort(error)
    throw error
  }

  /** Releases the call's timer and listeners. */
  end(): void {
    clearTimeout(this.#timer)
    for (const one of this.#signals) one.removeEventListener('abort', this.#onAbort)
  }
}

/** A message queue with backpressure. */
function messageFlow(): { readonly queue: MessageQueue; readonly drained: () => Promise<void> } {
  const waiting: (() => void)[] = []
  const isFull = (): boolean => queue.bytes > streamQueueBytesMax
  const queue = new MessageQueue(() => {
    if (!isFull()) for (const resolve of waiting.splice(0)) resolve()
  })
  const drained = async (): Promise<void> => {
    if (isFull()) await new Promise<void>((resolve) => waiting.push(resolve))
  }
  return { queue, drained }
}

/** A streaming call. Replies are queued until the caller reads them. */
function localStream<Req, Res>(
  route: RpcRoute,
  { request, response }: Method<Req, Res>,
  call: LocalChannelCall,
): ClientStream<Req, Res> {
  const { queue: requests, drained: requestsDrained } = messageFlow()
  const { queue: replies, drained: repliesDrained } = messageFlow()
  // Otherwise a handler that awaits the next request would hang and leak.
  call.ended.catch((error: Error) => requests.end(error))
  const sendEncoded = (reply: Uint8Array): boolean => {
    if (call.aborted) return false
    replies.push(response.decode(reply), reply.length)
    return replies.bytes <= streamQueueBytesMax
  }
  const sink: ReplySink<unknown> = {
    send: (reply) => sendEncoded(encodeReply(response, reply as Encodable<Res>)),
    sendEncoded,
    drained: () => Promise.race([repliesDrained(), call.ended.catch(() => undefined)]),
    get queuedBytes() {
      return replies.bytes
    },
  }
  void Promise.race([handle(route, requests, sink, call), call.ended])
    .then(
      () => replies.end(),
      (error: Error) => replies.end(error),
    )
    .finally(() => {
      call.end()
      // Drop the unread requests, which wakes a sender that awaits `drained()`.
      void requests.return()
    })
  return {
    send: (message) => {
      const bytes = request.encode(message)
      requests.push(request.decode(bytes), bytes.length)
      return requests.bytes <= streamQueueBytesMax
    },
    drained: requestsDrained,
    get queuedBytes() {
      return requests.bytes
    },
    end: () => requests.end(),
    cancel: () => call.abort(canceled(undefined)),
    [Symbol.asyncIterator]: () => iterate(replies as AsyncIterable<Res>, call),
  }
}

async function handle(
  route: RpcRoute,
  requests: AsyncIterable<unknown>,
  replies: ReplySink<unknown>,
  call: RpcCallContext,
): Promise<void> {
  if (route.type === 'bidi') return route.handler(requests, replies, call)
  for await (const request of requests) {
    if (route.type === 'serverStream') return route.handler(request, replies, call)
    replies.sendEncoded(await wholeReply(route.method.response, await route.handler(request, call)))
    return
  }
}

/** Leaving the replies early cancels the call. */
async function* iterate<Res>(
  replies: AsyncIterable<Res>,
  call: LocalChannelCall,
): AsyncGenerator<Res, void, void> {
  try {
    yield* replies
  } finally {
    call.abort(canceled(undefined))
  }
}
