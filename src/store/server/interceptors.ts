import {
  DiskError,
  InvariantError,
  Later,
  tell,
  type Clock,
  type LaterListener,
} from '../../base/index.ts'
import { methods, type Method } from '../../proto/index.ts'
import {
  EncodedPieces,
  RpcError,
  type RpcHandlerResult,
  type RpcCallContext,
  type RpcServiceTable,
} from '../../rpc/index.ts'

const DAMAGED = 'etcdserver: the disk of this member is damaged'

/**
 * The interceptor hooks of one method. The hooks of all layers are merged into one set, so a call
 * allocates one extra object however many layers there are.
 */
export interface InterceptorHooks {
  /** Runs before the handler, and may throw to refuse. A request stream passes no `request`. */
  readonly begin?: (context: RpcCallContext, request: unknown) => void
  /** Runs after every `begin`. May return a replacement context for the handler. */
  readonly enter?: InterceptorEnterHook | undefined
  /** Maps an error from the handler or a `begin` to the error for the client. */
  readonly refuse?: (error: unknown) => unknown
  /**
   * Runs last; `error` is undefined on success. `waitedMs` is how long an asynchronous unary reply
   * took, if there is a `clock`.
   */
  readonly end?: (context: RpcCallContext, error: unknown, waitedMs?: number) => void
  readonly clock?: Clock | undefined
}

type InterceptorEnterHook = (
  context: RpcCallContext,
  request: unknown,
) => RpcCallContext | Promise<RpcCallContext> | undefined
type UntypedUnaryHandler = (request: unknown, context: RpcCallContext) => RpcHandlerResult<object>
type UntypedStreamHandler = (
  requests: unknown,
  replies: unknown,
  context: RpcCallContext,
) => Promise<void>
type UntypedRpcHandler = UntypedUnaryHandler | UntypedStreamHandler

/** An original handler and its merged hooks. */
interface InterceptedHandler {
  readonly serve: UntypedRpcHandler
  readonly hooks: InterceptorHooks
}

/** The parts of each wrapped handler, so that wrapping it again merges hooks instead of nesting. */
const wrappings = new WeakMap<UntypedRpcHandler, InterceptedHandler>()

/** Wraps every method of the services with the hooks that `hooksOf` returns for it. */
export function intercept(
  services: RpcServiceTable,
  hooksOf: (method: Method) => InterceptorHooks,
): RpcServiceTable {
  const table: Record<string, Record<string, UntypedRpcHandler>> = {}
  for (const method of methods) {
    const implementation = services[method.service]
    const handler = (implementation as Readonly<Record<string, unknown>> | undefined)?.[method.name]
    if (typeof handler !== 'function') continue
    const wrapping = joined(implementation, handler as UntypedRpcHandler, hooksOf(method))
    const wrapped = isUnary(method) ? aroundUnary(wrapping) : aroundStream(method, wrapping)
    wrappings.set(wrapped, wrapping)
    ;(table[method.service] ??= {})[method.name] = wrapped
  }
  return table
}

/**
 * Wraps services to report a broken invariant or a damaged record to `onFatal`, since the member's
 * memory or disk can no longer be trusted. For damage the client gets Unavailable, which makes it
 * try another member.
 */
export function watchInvariants(
  services: RpcServiceTable,
  onFatal: (error: Error) => void,
): RpcServiceTable {
  return intercept(services, () => ({
    refuse: (error) => {
      const isDamage = error instanceof DiskError && error.code === 'damaged'
      if (isDamage || error instanceof InvariantError) onFatal(error)
      return isDamage ? new RpcError('Unavailable', DAMAGED, { cause: error }) : error
    },
  }))
}

function joined(
  implementation: unknown,
  handler: UntypedRpcHandler,
  outer: InterceptorHooks,
): InterceptedHandler {
  const known = wrappings.get(handler)
  if (known === undefined) return { serve: handler.bind(implementation), hooks: outer }
  const { serve, hooks: inner } = known
  const hooks: InterceptorHooks = {
    begin: (context, request) => {
      outer.begin?.(context, request)
      inner.begin?.(context, request)
    },
    enter: inTurn(outer.enter, inner.enter),
    refuse: (error) => refused(outer, refused(inner, error)),
    end: (context, error, waitedMs) => {
      inner.end?.(context, error, waitedMs)
      outer.end?.(context, error, waitedMs)
    },
    clock: outer.clock ?? inner.clock,
  }
  return { serve, hooks }
}

/** Each hook may be a guard, so both run, and the second sees the context that the first gave. */
function inTurn(
  first: InterceptorEnterHook | undefined,
  second: InterceptorEnterHook | undefined,
): InterceptorEnterHook | undefined {
  if (first === undefined || second === undefined) return first ?? second
  return (context, request) => {
    const next = (entered: RpcCallContext) => second(entered, request) ?? entered
    const entered = first(context, request) ?? context
    return entered instanceof Promise ? entered.then(next) : next(entered)
  }
}

function refused({ refuse }: InterceptorHooks, error: unknown): unknown {
  return refuse === undefined ? error : refuse(error)
}

/** Runs the hooks for a failed call, and returns the error for the client. */
function failed(
  hooks: InterceptorHooks,
  context: RpcCallContext,
  error: unknown,
  waitedMs?: number,
): unknown {
  const mapped = refused(hooks, error)
  hooks.end?.(context, mapped, waitedMs)
  return mapped
}

/** Whether a method has one request and one reply. */
export function isUnary({ requestStream, responseStream }: Method): boolean {
  return !requestStream && !responseStream
}

function aroundUnary({ serve, hooks }: InterceptedHandler): UntypedUnaryHandler {
  const handler = serve as UntypedUnaryHandler
  return (request, context) => {
    try {
      hooks.begin?.(context, request)
      const answer = enterUnary(handler, hooks, request, context)
      if (answer instanceof Later || answer instanceof Promise) {
        return new InterceptedReply(answer, hooks, context)
      }
      hooks.end?.(context, undefined)
      return answer
    } catch (error) {
      throw failed(hooks, context, error)
    }
  }
}

function enterUnary(
  handler: UntypedUnaryHandler,
  { enter }: InterceptorHooks,
  request: unknown,
  context: RpcCallContext,
): RpcHandlerResult<object> {
  const entered = enter?.(context, request) ?? context
  if (!(entered instanceof Promise)) return handler(request, entered)
  return entered.then((known) => handler(request, known))
}

class InterceptedReply extends Later<object> implements LaterListener<object> {
  readonly #hooks: InterceptorHooks
  readonly #context: RpcCallContext
  readonly #since: number

  constructor(
    answer: Promise<object> | Later<object>,
    hooks: InterceptorHooks,
    context: RpcCallContext,
  ) {
    super()
    this.#hooks = hooks
    this.#context = context
    this.#since = hooks.clock?.now() ?? 0
    tell(answer, this)
  }

  onValue(reply: object): void {
    this.#hooks.end?.(this.#context, undefined, this.#waitedMs())
    const late = (error: unknown): unknown => refused(this.#hooks, error)
    this.settle(reply instanceof EncodedPieces ? reply.refusedBy(late) : reply)
  }

  onError(error: unknown): void {
    this.fail(failed(this.#hooks, this.#context, error, this.#waitedMs()))
  }

  #waitedMs(): number | undefined {
    const { clock } = this.#hooks
    return clock && clock.now() - this.#since
  }
}

function aroundStream(
  { requestStream }: Method,
  { serve, hooks }: InterceptedHandler,
): UntypedStreamHandler {
  const handler = serve as UntypedStreamHandler
  return async (requests, replies, context) => {
    try {
      const request = requestStream ? undefined : requests
      hooks.begin?.(context, request)
      const entered = hooks.enter?.(context, request) ?? context
      await handler(requests, replies, entered instanceof Promise ? await entered : entered)
    } catch (error) {
      throw failed(hooks, context, error)
    }
    hooks.end?.(context, undefined)
  }
}
