// Finds the line of a log that says what went wrong. Pure.
import { stripVTControlCharacters } from 'node:util'
import { parseRecord } from '../../../base/index.ts'
import { oncePerList } from './evidence.ts'
import { withoutPasswords } from './passwords.ts'

const LENGTH_MAX = 320
/** A line with this weight reports a failure. */
const ERROR = 2

/** Frames and quoted source of Java, Node.js, .NET, Python, Ruby, PHP, Go and Rust. */
const FRAMES = [
  /^\s+(at |File "|from \S+:\d|\d+: |\/\S+:\d|\.\.\. ?\d|throw |raise |return )/,
  /^(#\d+ |goroutine \d|created by |Traceback |Stack trace:|note: run with|\[signal |exit status)/,
  /^(?=.*\)$)[\w./*-]+\(|^\W*$|^Node\.js v\d|^\s+\w+: \S+$|^During handling|^The above exception/,
]
/** After these lines, the next one has the message. */
const OPENERS = /^Description:$|^Caused by:$|panicked at \S+:$|\b(errors?|failed|fatal)\b.{0,60}:$/i
const WEIGHTS: readonly (readonly [number, RegExp])[] = [
  [4, /^(panic|fatal error|Description|Caused by): |panicked at |^\s*---> |Fatal error: /],
  [4, /^(Exception in thread ".*" |Unhandled exception\. )?[\w.$]*(Error|Exception)\b(?! [a-z])/],
  [4, /^(?=[^ ]{1,300}:in ).* \([\w:]{1,80}\)$/],
  [4, /\b(FATAL|CRITICAL|PANIC|FTL)\b|(\[|level=|^)(fatal|emerg|crit)|^F\d{4} /],
  [2, /\b(errors?|err|severe|failed|failure|cannot|can't|could not|unable to)\b|^E\d{4} /i],
]
/** These say why something has failed, and not only that it has. */
const SPECIFIC = [
  /denied|refused|forbidden|unauthorized|not permitted|read-only file|no such |not found|x509/i,
  /already in use|no space|timed out|i\/o timeout|unreachable|bad address|not known|NXDOMAIN/i,
  /\b(invalid|unknown|unrecognized|unsupported|missing|required|must|not set|not exist)\b/i,
  /(is|not) a directory|not empty|authentication failed|ENOTFOUND|EACCES|ENOENT/i,
  /not (writable|specified|defined)|too open|address in use/i,
]
/** The first such word of a line is its level. */
const LEVEL = /\b(info?|debug|trace|notice|note|warn|warning|(error|fatal|failed|cannot))\b/i
const LEVEL_WITHIN = 80
const HARMLESS = [
  /^[IW]\d{4} /,
  /HTTP\/[\d.]+" \d{3} |\b(0|no) (errors?|failed)|\berr(or)?[=:] ?"?(<?nil|null|0)\b|^\s+-/i,
]
/** Of pino, Bunyan and MongoDB. */
const SHORT_LEVELS = new Map(
  Object.entries({ 30: 'INFO', 40: 'WARN', 50: 'ERROR', 60: 'FATAL', I: 'INFO', W: 'WARN' }),
)
/** What launchers and supervisors add after the cause. */
const EPILOGUE = /^npm (ERR!|error)|aborting|exiting|shutting down|exit(ed with)? (code|status)/i

/** The line that matters most. Among equals that is the last, as is the root cause of a trace. */
export function keyLine(log: readonly string[]): string | undefined {
  return errorLines(log)[0] ?? statementsOf(log).at(-1)
}

/** The lines that report a failure, the weightiest first. */
export const errorLines = oncePerList((log: readonly string[]): readonly string[] => {
  return statementsOf(log)
    .map((line) => ({ line, weight: weightOf(line) }))
    .filter(({ weight }) => weight >= ERROR)
    .toReversed()
    .toSorted((a, b) => b.weight - a.weight)
    .map(({ line }) => line)
})

/** A line for a report. Wrapped errors end with their cause, so a long one loses its middle. */
export function excerpt(line: string): string {
  const text = withoutPasswords(line)
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replace(/^\[?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,+Z]+\]?( UTC)? (- )?/, '')
  const half = LENGTH_MAX / 2
  return text.length > LENGTH_MAX ? `${text.slice(0, half)} ... ${text.slice(-half)}` : text
}

/** The lines without frames and colours, and with records of JSON as text. */
export const statementsOf = oncePerList((log: readonly string[]): readonly string[] => {
  const lines = log
    .map((line) => plainText(stripVTControlCharacters(line).trimEnd()))
    .filter((_, at) => !(/^\s+File "/.test(log[at - 1] ?? '') && /^\s/.test(log[at] ?? '')))
    .filter((line) => !FRAMES.some((pattern) => pattern.test(line)))
  const isJoined = (at: number): boolean =>
    OPENERS.test(lines[at] ?? '') || / DETAIL: /.test(lines[at + 1] ?? '')
  return lines.flatMap((line, at) => {
    if (isJoined(at)) return `${line} ${lines[at + 1]?.trim().replace(/^.* DETAIL:/, '') ?? ''}`
    return isJoined(at - 1) ? [] : line
  })
})

function plainText(line: string): string {
  const record = line.startsWith('{') ? parseRecord(line) : undefined
  const texts = (...names: readonly string[]): string[] =>
    names
      .flatMap((name) => record?.[name] ?? [])
      .map((value) => (typeof value === 'string' ? value : JSON.stringify(value)))
  const level = texts('level', 'severity', 'log.level', 's').map(
    (one) => SHORT_LEVELS.get(one) ?? one.toUpperCase(),
  )
  const message = texts('msg', 'message', 'error', 'err', 'error.message', 'attr').join(': ')
  return (message ? [...level, message].join(' ') : line).replaceAll('\\"', '"')
}

function weightOf(line: string): number {
  const has = (patterns: readonly RegExp[]): boolean => patterns.some((one) => one.test(line))
  const [level = 0] = WEIGHTS.find(([, pattern]) => pattern.test(line)) ?? []
  const weight = has(SPECIFIC) ? Math.max(level, 3) : EPILOGUE.test(line) ? 1 : level
  const [word, grave] = LEVEL.exec(line.slice(0, LEVEL_WITHIN))?.slice(1) ?? []
  return level < 4 && ((word && !grave) || has(HARMLESS)) ? 0 : weight
}
