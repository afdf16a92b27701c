import { pino, type DestinationStream, type Logger } from 'pino'
import { errorText, type Log, type LogFields } from '../../base/index.ts'
import { parseRotation, RotatingFile, type Rotation } from './rotating-file.ts'
import type { ServerFlags } from '../flags/server-flags.ts'

/** Etcd's log levels. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'] as const

/** Its names for the process's own streams; anything else is a file. */
const STREAMS: Readonly<Record<string, number>> = {
  default: 2,
  stderr: 2,
  stdout: 1,
  // What systemd reads anyway.
  'systemd/journal': 2,
}

/** What is wrong with the flags of the log, in one sentence; undefined: nothing. */
export function refuseLogFlags(flags: ServerFlags): string | undefined {
  if (!flags.bool('enable-log-rotation')) return undefined
  const files = flags.list('log-outputs').filter((output) => !Object.hasOwn(STREAMS, output))
  if (files.length !== 1) return '--enable-log-rotation needs one file among --log-outputs'
  try {
    parseRotation(flags.text('log-rotation-config-json'))
    return undefined
  } catch (error) {
    return `--log-rotation-config-json: ${errorText(error)}`
  }
}

/**
 * The log of a server process, to each of `--log-outputs`: JSON lines with etcd's field names
 * (`level`, `ts`, `caller`, `msg`), or the same for people. Throws when a file cannot be written.
 */
export function createServerLog(flags: ServerFlags): Log {
  const level = pinoLevel(flags.text('log-level'))
  const rotation = flags.bool('enable-log-rotation')
    ? parseRotation(flags.text('log-rotation-config-json'))
    : undefined
  const isForPeople = flags.text('log-format') === 'console'
  const streams = flags.list('log-outputs').map((output) => {
    const stream = openOutput(output, rotation)
    return { level, stream: isForPeople ? forPeople(stream) : stream }
  })
  const logger = pino(
    {
      level,
      base: null,
      messageKey: 'msg',
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    pino.multistream(streams),
  )
  return wrap(logger)
}

/** Etcd's levels above error stop the process there; as a threshold they mean error here. */
function pinoLevel(level: string): 'debug' | 'info' | 'warn' | 'error' {
  return level === 'debug' || level === 'info' || level === 'warn' ? level : 'error'
}

function openOutput(output: string, rotation: Rotation | undefined): DestinationStream {
  const stream = STREAMS[output]
  if (stream === undefined && rotation !== undefined) return new RotatingFile(output, rotation)
  return pino.destination({ dest: stream ?? output, sync: true })
}

/** Zap's form for a console: time, level, caller and message, then all else as JSON. */
function forPeople(stream: DestinationStream): DestinationStream {
  return {
    write: (line) => {
      const { level, ts, caller, msg, ...others } = JSON.parse(line) as Record<string, unknown>
      const more = Object.keys(others).length === 0 ? [] : [JSON.stringify(others)]
      stream.write(`${[ts, level, caller, msg, ...more].join('\t')}\n`)
    },
  }
}

function wrap(logger: Logger): Log {
  return {
    debug: (message, fields) => logger.debug(plain(fields), message),
    info: (message, fields) => logger.info(plain(fields), message),
    warn: (message, fields) => logger.warn(plain(fields), message),
    error: (message, fields) => logger.error(plain(fields), message),
    with: (fields) => wrap(logger.child(plain(fields))),
  }
}

/** Ids are bigint and errors are objects: both become text. */
function plain(fields: LogFields = {}): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      if (typeof value === 'bigint') return [name, String(value)]
      return [name, value instanceof Error ? errorText(value) : value]
    }),
  )
}
