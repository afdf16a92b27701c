import type { Clock, Log, LogFields } from '../../base/index.ts'
import type { CtlIo } from './io.ts'

/** The client's log: JSON lines on stderr, in the format of etcd's Go client. */
export function clientLog(io: CtlIo, clock: Clock, bound: LogFields = {}): Log {
  const writer = (level: string) => {
    return (msg: string, fields?: LogFields): void => {
      const ts = new Date(clock.wallTime()).toISOString().replace('Z', '000Z')
      const line = { level, ts, logger: 'etcd-client', msg, ...bound, ...fields }
      io.warn(`${JSON.stringify(line)}\n`)
    }
  }
  return {
    debug: writer('debug'),
    info: writer('info'),
    warn: writer('warn'),
    error: writer('error'),
    with: (fields) => clientLog(io, clock, { ...bound, ...fields }),
  }
}
