import { durationText, ThrottledLog, type Clock, type Log, type LogFields } from '../base/index.ts'
import type { ServiceTable } from '../rpc/index.ts'
import { aroundCalls } from './interceptors.ts'

/** Whoever calls these wants to wait. */
const MADE_TO_WAIT: ReadonlySet<string> = new Set([
  '/v3lockpb.Lock/Lock',
  '/v3electionpb.Election/Campaign',
])

/**
 * The same services; a call whose one answer was waited for longer than `limitMs` is told in the
 * log, in etcd's words but without its keys. Under load all calls are slow: of each method one is
 * told in a while, and how many more there were.
 */
export function tellSlowCalls(
  services: ServiceTable,
  limitMs: number,
  clock: Clock,
  log: Log,
): ServiceTable {
  const throttled = new ThrottledLog(clock, log)
  return aroundCalls(services, ({ path }) => {
    if (MADE_TO_WAIT.has(path)) return {}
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
