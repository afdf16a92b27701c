import { plainFields, type Log, type LogFields } from '../../../base/index.ts'
import { tellParent } from '../../../os/index.ts'
import type { LogLevel, MemberChildReport } from './messages.ts'

/** A log whose lines the member writes to its own outputs. */
export function memberLog(logsDebug: boolean, common: LogFields = {}): Log {
  const writer = (level: LogLevel): Log[LogLevel] => {
    return (message, fields) => {
      const all = plainFields({ ...common, ...fields })
      tellParent({ type: 'log', level, message, fields: all } satisfies MemberChildReport)
    }
  }
  return {
    debug: logsDebug ? writer('debug') : () => {},
    info: writer('info'),
    warn: writer('warn'),
    error: writer('error'),
    with: (fields) => memberLog(logsDebug, { ...common, ...fields }),
  }
}
