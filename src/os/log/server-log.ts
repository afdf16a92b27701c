import { pino, type DestinationStream, type Level, type Logger, type StreamEntry } from 'pino'
import { errorText, plainFields, type Log, type LogFields } from '../../base/index.ts'
import { parseRotation, RotatingFile, type LogRotationPolicy } from './rotating-file.ts'

/** The file descriptors of etcd's special output names. Any other name is a file path. */
const STREAMS: Readonly<Record<string, number>> = {
  default: 2,
  stderr: 2,
  stdout: 1,
  // systemd forwards stderr to the journal.
  'systemd/journal': 2,
}

/** etcd's flags for its log. */
export interface LogSettings {
  readonly logLevel: string
  readonly logFormat: string
  readonly logOutputs: readonly string[]
  readonly enableLogRotation: boolean
  readonly logRotationConfigJson: string
}

/** The log of a member's process. */
export interface ServerLog extends Log {
  /** Logs why the process exits. Start scripts look for this level of etcd's. */
  readonly fatal: Log['error']
  with(fields: LogFields): ServerLog
}

/** The first error in the logging flags, or undefined if there is none. */
export function refuseLogFlags(flags: LogSettings): string | undefined {
  if (!flags.enableLogRotation) return undefined
  const files = flags.logOutputs.filter((output) => !Object.hasOwn(STREAMS, output))
  if (files.length !== 1) return '--enable-log-rotation needs exactly one file in --log-outputs'
  try {
    parseRotation(flags.logRotationConfigJson)
    return undefined
  } catch (error) {
    return `--log-rotation-config-json: ${errorText(error)}`
  }
}

/**
 * Creates the server's log, which writes to each of `--log-outputs`: JSON lines with etcd's field
 * names (`level`, `ts`, `caller`, `msg`), or the console format. Throws if a file cannot be opened.
 */
export function createServerLog(flags: LogSettings): ServerLog {
  const level = pinoLevel(flags.logLevel)
  const rotation = flags.enableLogRotation ? parseRotation(flags.logRotationConfigJson) : undefined
  const isConsole = flags.logFormat === 'console'
  const streams = flags.logOutputs.map((output) => {
    const stream = openOutput(output, rotation)
    return { level, stream: isConsole ? consoleFormat(stream) : stream }
  })
  return logTo(streams, level)
}

/** The log of a server that has no flags for it: JSON lines on stderr. */
export function createStderrLog(caller: string): Log {
  return logTo([{ level: 'info', stream: openOutput('stderr', undefined) }], 'info').with({
    caller,
  })
}

/** A log in the server's JSON format that appends to one file. Throws if that cannot be opened. */
export function createFileLog(file: string): Log {
  return logTo([{ level: 'info', stream: pino.destination({ dest: file, sync: true }) }], 'info')
}

function logTo(streams: StreamEntry[], level: Level): ServerLog {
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

/** Errors are always logged, so etcd's `panic` and `fatal` thresholds map to that level. */
function pinoLevel(level: string): 'debug' | 'info' | 'warn' | 'error' {
  return level === 'debug' || level === 'info' || level === 'warn' ? level : 'error'
}

function openOutput(output: string, rotation: LogRotationPolicy | undefined): DestinationStream {
  const stream = STREAMS[output]
  if (stream === undefined && rotation !== undefined) return new RotatingFile(output, rotation)
  return pino.destination({ dest: stream ?? output, sync: true })
}

/** Zap's console format: time, level, caller and message, then the other fields as JSON. */
function consoleFormat(stream: DestinationStream): DestinationStream {
  return {
    write: (line) => {
      const { level, ts, caller, msg, ...others } = JSON.parse(line) as Record<string, unknown>
      const more = Object.keys(others).length === 0 ? [] : [JSON.stringify(others)]
      stream.write(`${[ts, level, caller, msg, ...more].join('\t')}\n`)
    },
  }
}

function wrap(logger: Logger): ServerLog {
  return {
    debug: (message, fields) => logger.debug(plainFields(fields), message),
    info: (message, fields) => logger.info(plainFields(fields), message),
    warn: (message, fields) => logger.warn(plainFields(fields), message),
    error: (message, fields) => logger.error(plainFields(fields), message),
    fatal: (message, fields) => logger.fatal(plainFields(fields), message),
    with: (fields) => wrap(logger.child(plainFields(fields))),
  }
}
