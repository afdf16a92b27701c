import {
  durationText,
  ThrottledLog,
  type Clock,
  type Log,
  type LogFields,
} from '../../base/index.ts'
import type { RpcServiceTable } from '../../rpc/index.ts'
import { intercept } from './interceptors.ts'

/** These methods block by design. */
const BLOCKING_METHODS: ReadonlySet<string> = new Set([
  '/v3lockpb.Lock/Lock',
  '/v3electionpb.Election/Campaign',
])

/**
 * Wraps services to log unary calls slower than `limitMs`, with etcd's message but without keys.
 * Under load all calls are slow, so the log is throttled per method, and counts what it omits.
 */
export function logSlowCalls(
  services: RpcServiceTable,
  limitMs: number,
  clock: Clock,
  log: Log,
): RpcServiceTable {
  const throttled = new ThrottledLog(clock, log)
  return intercept(services, ({ path }) => {
    if (BLOCKING_METHODS.has(path)) return {}
    return {
      clock,
      end: ({ peer }, _, waitedMs = 0) => {
        if (waitedMs <= limitMs) return
        const timeSpent = (): LogFields => ({
          remote: peer,
          'response type': path,
          'time spent': durationText(waitedMs),
        })
        throttled.warn('request stats', timeSpent, path)
      },
    }
  })
}
