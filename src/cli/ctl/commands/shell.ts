import { appendFileSync, openSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { ReadStream } from 'node:tty'
import { errorText } from '../../../base/index.ts'
import { command, type Program } from '../command.ts'
import { complete } from '../args/complete.ts'
import { flagName } from '../args/flags.ts'
import { GLOBAL_FLAGS } from '../args/globals.ts'
import type { Io } from '../io.ts'
import { openLines } from '../lines.ts'
import { readLogin, type Session } from '../session.ts'
import { splitWords } from '../args/words.ts'

const HISTORY_LINES = 1000
/** A line that ends the shell, typed or from a file. */
const END = /^\s*(exit|quit)\s*$/

/** `shell`, of our own: the same commands, line by line. */
export const shellCommand = command('shell', {
  about: 'Reads commands line by line, with completion and history',
  details: 'Flags given here count for every line. exit or Ctrl-D ends it.',
  run: async ({ ctl, given, program }) => {
    const flags = await sharedFlags(ctl, given)
    const run = async (line: string, io: Io): Promise<number> => {
      try {
        const words = splitWords(line)
        return words.length === 0 ? 0 : await program.run([...flags, ...words], io)
      } catch (error) {
        io.warn(`Error: ${errorText(error)}\n`)
        return 1
      }
    }
    if (ctl.io.stdin.isTTY === true) return converse(ctl, program, run)
    const lines = openLines(ctl.io)
    for (let line = await lines.next(); line !== undefined; line = await lines.next()) {
      if (END.test(line)) return
      await run(line, { ...ctl.io, stdin: Readable.from([]) })
    }
  },
})

/** The global flags that were given, for each line anew; a password is asked for once. */
async function sharedFlags(ctl: Session, given: ReadonlySet<string>): Promise<string[]> {
  const { globals, io } = ctl
  const login = await readLogin(io, globals)
  const known = login !== undefined && 'user' in login ? login : {}
  const values = new Map<string, unknown>(Object.entries({ ...globals, ...known }))
  return Object.entries(GLOBAL_FLAGS)
    .filter(([name]) => given.has(name) || name in known)
    .map(([name, { kind }]) => {
      const value = String(values.get(name))
      return `--${flagName(name)}=${value}${kind === 'duration' ? 'ms' : ''}`
    })
}

type Run = (line: string, io: Io) => Promise<number>

async function converse(ctl: Session, program: Program, run: Run): Promise<void> {
  const history = readHistory()
  const prompt = `${(await ctl.endpoints())[0] ?? ''}> `
  const next = (begun: string): Promise<Typed | undefined> => ask(prompt, begun, program, history)
  for (let typed = await next(''); typed !== undefined; typed = await next(typed.begun)) {
    for (const line of typed.lines) {
      if (END.test(line)) return
      if (line.trim() === '') continue
      if (history[0] !== line) history.unshift(line)
      if (!hasSecret(line)) remember(line)
      // What was pasted behind a command that was stopped is not wanted either.
      if (await isStopped(line, ctl.io, run)) break
    }
  }
}

/** One line, or all that were pasted at once. */
interface Typed {
  readonly lines: readonly string[]
  /** What stands behind the last Enter. */
  readonly begun: string
}

/** Asks on the terminal, which is free again afterwards; undefined at its end. */
function ask(
  prompt: string,
  begun: string,
  program: Program,
  history: readonly string[],
): Promise<Typed | undefined> {
  return new Promise((resolve) => {
    const input = openTerminal()
    const reader = createInterface({
      input,
      output: process.stdout,
      prompt,
      history: [...history],
      historySize: HISTORY_LINES,
      completer: (line: string) => {
        const words = line.trimStart().split(/\s+/)
        const found = complete(program.root, words).map(({ word }) => `${word} `)
        return [found, words.at(-1) ?? '']
      },
    })
    const lines: string[] = []
    const end = (typed: Typed | undefined): void => {
      reader.off('close', leave).close()
      input.destroy()
      resolve(typed)
    }
    const leave = (): void => {
      process.stdout.write('\n')
      end(undefined)
    }
    reader.on('close', leave).on('line', (line) => {
      // Those that were pasted come in the same turn.
      if (lines.push(line) === 1) setImmediate(() => end({ lines, begun: reader.line }))
    })
    // What was begun is thrown away, as in any shell.
    reader.on('SIGINT', () => {
      process.stdout.write('^C\n')
      end({ lines: [], begun: '' })
    })
    reader.prompt()
    reader.write(begun)
  })
}

/** Runs a line. Ctrl-C ends the command, and never the shell; answers whether it did. */
async function isStopped(line: string, io: Io, run: Run): Promise<boolean> {
  const stopping = new AbortController()
  const stop = (): void => stopping.abort(2)
  const stopped = new Promise((resolve) => {
    stopping.signal.addEventListener('abort', resolve)
  })
  const stdin = openTerminal()
  let asked = false
  const interruption = (): AbortSignal => {
    asked = true
    return stopping.signal
  }
  process.on('SIGINT', stop)
  try {
    const running = run(line, { ...io, stdin, interruption })
    // Who does not listen is left alone: it ends by its time limit.
    await Promise.race([running, stopped.then(() => (asked ? running : undefined))])
  } finally {
    process.off('SIGINT', stop)
    stdin.destroy()
  }
  return stopping.signal.aborted
}

/** The terminal by a file of its own, so that its end (Ctrl-D) is not the end of all input. */
function openTerminal(): ReadStream {
  return new ReadStream(openSync('/dev/tty', 'r'))
}

const historyFile = (): string => join(homedir(), '.keelson_history')

/** The newest line first. */
function readHistory(): string[] {
  try {
    const lines = readFileSync(historyFile(), 'utf8').trimEnd().split('\n')
    return lines.slice(-HISTORY_LINES).toReversed()
  } catch {
    return []
  }
}

function remember(line: string): void {
  try {
    appendFileSync(historyFile(), `${line}\n`, { mode: 0o600 })
  } catch {
    // Without a home there is no history.
  }
}

/** Passwords stand in lines about users, and in flags. */
function hasSecret(line: string): boolean {
  return /^\s*user\b|--(dest-)?(user|password)|password|token/.test(line)
}
