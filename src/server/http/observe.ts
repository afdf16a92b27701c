import { Durations } from '../../member/index.ts'
import { methods, type Method } from '../../proto/index.ts'
import { RpcError, type CallContext, type ServiceTable } from '../../rpc/index.ts'
import { aroundCalls } from '../interceptors.ts'

/** What came of the calls of one method since the start. */
export interface MethodCounts {
  readonly method: Method
  /** Calls that have begun. */
  started: number
  /** Calls that have ended, by the name of their status. */
  readonly handled: Map<string, number>
  /** How long they took, where that is measured; all that is noted here is the same. */
  readonly times: readonly Durations[]
}

/** By method: as many as there are, whatever clients send. */
export type CallCounts = ReadonlyMap<Method, MethodCounts>

/**
 * Counts of all methods, at zero; `boundsOf` says where times are measured, and in what buckets.
 */
export function newCallCounts(
  boundsOf: (method: Method) => readonly (readonly number[])[] = () => [],
): CallCounts {
  const counts = methods.map((method): [Method, MethodCounts] => {
    const times = boundsOf(method).map((bounds) => new Durations(bounds))
    return [method, { method, started: 0, handled: new Map(), times }]
  })
  return new Map(counts)
}

/** The same services, each call counted in `counts` when it begins and, by its status, ends. */
export function countCalls(services: ServiceTable, counts: CallCounts): ServiceTable {
  return aroundCalls(services, (method) => {
    const own = counts.get(method)
    const began = new WeakMap<CallContext, number>()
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
        // To a caller whose deadline has passed, the call ended by that.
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
