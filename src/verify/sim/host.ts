import type {
  Clock,
  MemberDataDisk,
  Log,
  LogFields,
  MemberNetwork,
  Random,
} from '../../base/index.ts'
import type { SimProcessRun } from './sim-process-run.ts'

/** The environment of one run of a simulated process. A restart gets a new one on the same disk. */
export interface SimHost {
  readonly name: string
  readonly clock: Clock
  readonly disk: MemberDataDisk
  readonly network: MemberNetwork
  readonly random: Random
  /** Writes `info` and higher levels to the world's trace. */
  readonly log: Log
}

/** The entry point of a simulated process. A rejection fails the run. */
export type SimProcessMain = (host: SimHost) => void | Promise<void>

/** A log that drops all output once its process has ended. */
export function lifeLog(
  life: SimProcessRun,
  line: (text: string) => void,
  fields: LogFields = {},
): Log {
  const write =
    (level: string) =>
    (message: string, own?: LogFields): void => {
      if (!life.alive) return
      const all = JSON.stringify({ ...fields, ...own }, plain)
      line(`${life.name} ${level}: ${message}${all === '{}' ? '' : ` ${all}`}`)
    }
  return {
    debug: () => {},
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    with: (more) => lifeLog(life, line, { ...fields, ...more }),
  }
}

function plain(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value
}
