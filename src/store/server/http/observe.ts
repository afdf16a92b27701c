import { DurationHistogram } from '../../../base/index.ts'
import { methods, type Method } from '../../../proto/index.ts'
import { RpcError, type RpcCallContext, type RpcServiceTable } from '../../../rpc/index.ts'
import { intercept } from '../interceptors.ts'

/** The call statistics of one method, since the process started. */
export interface MethodCallStats {
  readonly method: Method
  /** Calls started. */
  started: number
  /** Calls completed, by status name. */
  readonly handled: Map<string, number>
  /** The method's latency histograms, if any. Each gets every observation. */
  readonly times: readonly DurationHistogram[]
}

/** By method. Its size is fixed, whatever clients send. */
export type CallStatsByMethod = ReadonlyMap<Method, MethodCallStats>

/** Creates zeroed counts for all methods. `boundsOf` gives the buckets of a method's histograms. */
export function newCallCounts(
  boundsOf: (method: Method) => readonly (readonly number[])[] = () => [],
): CallStatsByMethod {
  const counts = methods.map((method): [Method, MethodCallStats] => {
    const times = boundsOf(method).map((bounds) => new DurationHistogram(bounds))
    return [method, { method, started: 0, handled: new Map(), times }]
  })
  return new Map(counts)
}

/** Wraps services to count each call when it starts, and by status when it ends. */
export function countCalls(services: RpcServiceTable, counts: CallStatsByMethod): RpcServiceTable {
  return intercept(services, (method) => {
    const own = counts.get(method)
    const began = new WeakMap<RpcCallContext, number>()
    const isTimed = own !== undefined && own.times.length > 0
    const ended = (code: string): void => {
      own?.handled.set(code, (own.handled.get(code) ?? 0) + 1)
    }
    return {
      begin: (context) => {
        if (own !== undefined) own.started += 1
        if (isTimed) began.set(context, performance.now())
      },
      end: (context, error) => {
        // An aborted call counts with the status that its client saw, such as DeadlineExceeded.
        const ending: unknown = context.aborted ? context.signal.reason : error
        ended(ending === undefined ? 'OK' : codeOf(ending))
        if (!isTimed) return
        const milliseconds = performance.now() - (began.get(context) ?? 0)
        for (const times of own.times) times.note(milliseconds)
      },
    }
  })
}

function codeOf(error: unknown): string {
  return error instanceof RpcError ? error.code : 'Unknown'
}
