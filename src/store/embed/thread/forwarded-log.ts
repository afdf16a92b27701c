import { plainFields, type LogFields } from '../../../base/index.ts'
import type { ServerLog } from '../../../os/log/server-log.ts'
import type { MemberSettings } from '../../settings/member-settings.ts'
import type { MemberThreadReport } from '../messages.ts'
import type { EmbedLog } from '../options.ts'

/** As in `keelson server`, errors pass every threshold. */
const RANKS = { debug: 0, info: 1, warn: 2, error: 3, panic: 3, fatal: 3 } as const

/** A log that sends its lines from `threshold` up to the program, and none without a threshold. */
export function forwardedLog(
  threshold: MemberSettings['logLevel'] | undefined,
  send: (line: MemberThreadReport) => void,
  common: LogFields = {},
): ServerLog {
  const writerOf = (level: keyof EmbedLog): ServerLog['info'] => {
    if (threshold === undefined || RANKS[level] < RANKS[threshold]) return () => {}
    return (message, fields) => {
      send({ type: 'log', level, message, fields: plainFields({ ...common, ...fields }) })
    }
  }
  return {
    debug: writerOf('debug'),
    info: writerOf('info'),
    warn: writerOf('warn'),
    error: writerOf('error'),
    fatal: writerOf('error'),
    with: (fields) => forwardedLog(threshold, send, { ...common, ...fields }),
  }
}
