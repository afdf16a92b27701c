import type { Encodable, Method } from '../../proto/index.ts'
import type { RpcCallOptions, RpcChannel } from '../../rpc/calls/index.ts'
import type { RetryingCaller, CallRetryKind, RequestOptions } from './retrying-caller.ts'

/** Options of a raw call. */
export interface WireCallOptions extends RequestOptions {
  /** Decides whether the call is retried after a fault. Default: `write`. */
  readonly kind?: CallRetryKind | undefined
  /** Send the call only to this endpoint, once. */
  readonly endpoint?: string | undefined
}

/** Makes any unary call. */
export function callWire<Req, Res>(
  caller: RetryingCaller,
  method: Method<Req, Res>,
  request: Encodable<Req>,
  { endpoint, ...options }: WireCallOptions,
): Promise<Res> {
  const plan = { ...options, name: method.name, kind: options.kind ?? 'write' }
  const attempt = (channel: RpcChannel, call: RpcCallOptions): Promise<Res> =>
    channel.unary(method, request, call)
  if (endpoint !== undefined) return caller.runAt(endpoint, plan, attempt)
  return caller.run(plan, attempt)
}

/**
 * Yields the replies of a server-streaming call. Until the first reply, the call has a time limit
 * and fails over. After that it has no time limit, and a fault ends it with an RpcError.
 */
export async function* streamWire<Req, Res>(
  caller: RetryingCaller,
  method: Method<Req, Res>,
  request: Encodable<Req>,
  options: RequestOptions,
): AsyncGenerator<Res, void, void> {
  const plan = { ...options, name: method.name, kind: 'read' } as const
  const { first, rest } = await caller.run(plan, async (channel, call) => {
    const { deadlineMs = caller.defaults.attemptTimeoutMs, ...unlimited } = call
    const stream = channel.stream(method, unlimited)
    const silent = caller.clock.after(deadlineMs, () => stream.cancel())
    try {
      stream.send(request)
      stream.end()
      const replies = stream[Symbol.asyncIterator]()
      return { first: await replies.next(), rest: replies }
    } finally {
      silent.cancel()
    }
  })
  try {
    for (let next = first; next.done !== true; next = await rest.next()) yield next.value
  } finally {
    await rest.return?.()
  }
}
