import { appendFileSync, openSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { ReadStream } from 'node:tty'
import { errorText, printable, unlessThrown } from '../../../base/index.ts'
import { command, type CtlCommandTree } from '../command.ts'
import { complete } from '../args/complete.ts'
import { flagName } from '../args/flags.ts'
import { GLOBAL_FLAGS } from '../args/globals.ts'
import type { CtlIo } from '../io.ts'
import { openLines } from '../lines.ts'
import { readLogin, type CommandContext } from '../command-context.ts'
import { splitWords } from '../args/words.ts'

const HISTORY_LINES = 1000
/** A line that ends the shell, typed or from a file. */
const END = /^\s*(exit|quit)\s*$/

/** `shell` (not in etcdctl): reads and runs commands line by line. */
export const shellCommand = command('shell', {
  about: 'Starts an interactive shell with completion and history',
  details: 'Flags given here apply to every command. Type exit or press Ctrl-D to leave.',
  run: async ({ ctl, given, program }) => {
    const flags = await sharedFlags(ctl, given)
    const run = async (line: string, io: CtlIo): Promise<number> => {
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

/** The global flags to repeat on every line. A missing password is prompted for once. */
async function sharedFlags(ctl: CommandContext, given: ReadonlySet<string>): Promise<string[]> {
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

type CtlShellLineRunner = (line: string, io: CtlIo) => Promise<number>

async function converse(
  ctl: CommandContext,
  program: CtlCommandTree,
  run: CtlShellLineRunner,
): Promise<void> {
  const history = readHistory()
  const prompt = `${printable((await ctl.endpoints())[0] ?? '')}> `
  const next = (begun: string): Promise<CtlShellInput | undefined> =>
    ask(prompt, begun, program, history)
  for (let typed = await next(''); typed !== undefined; typed = await next(typed.begun)) {
    for (const line of typed.lines) {
      if (END.test(line)) return
      if (line.trim() === '') continue
      if (history[0] !== line) history.unshift(line)
      if (!hasSecret(line)) remember(line)
      // Ctrl-C also discards the remaining pasted lines.
      if (await isStopped(line, ctl.io, run)) break
    }
  }
}

/** One line, or all that were pasted at once. */
interface CtlShellInput {
  readonly lines: readonly string[]
  /** The unfinished text after the last newline. */
  readonly begun: string
}

/** Prompts for input and then releases the terminal. Resolves with undefined on Ctrl-D. */
function ask(
  prompt: string,
  begun: string,
  program: CtlCommandTree,
  history: readonly string[],
): Promise<CtlShellInput | undefined> {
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
    const end = (typed: CtlShellInput | undefined): void => {
      reader.off('close', leave).close()
      input.destroy()
      resolve(typed)
    }
    const leave = (): void => {
      process.stdout.write('\n')
      end(undefined)
    }
    reader.on('close', leave).on('line', (line) => {
      // Pasted lines all arrive in the same event loop turn.
      if (lines.push(line) === 1) setImmediate(() => end({ lines, begun: reader.line }))
    })
    // Ctrl-C discards the current line, as in other shells.
    reader.on('SIGINT', () => {
      process.stdout.write('^C\n')
      end({ lines: [], begun: '' })
    })
    reader.prompt()
    reader.write(begun)
  })
}

/** Runs a line and returns whether Ctrl-C interrupted it. Ctrl-C never ends the shell. */
async function isStopped(line: string, io: CtlIo, run: CtlShellLineRunner): Promise<boolean> {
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
    // A command that ignores interruption is abandoned and ends at its timeout.
    await Promise.race([running, stopped.then(() => (asked ? running : undefined))])
  } finally {
    process.off('SIGINT', stop)
    stdin.destroy()
  }
  return stopping.signal.aborted
}

/** Opens the terminal separately, so that Ctrl-D in one command does not close stdin for all. */
function openTerminal(): ReadStream {
  return new ReadStream(openSync('/dev/tty', 'r'))
}

const historyFile = (): string => join(homedir(), '.keelson_history')

/** The newest line first. */
function readHistory(): string[] {
  const text = unlessThrown(() => readFileSync(historyFile(), 'utf8'))
  return text?.trimEnd().split('\n').slice(-HISTORY_LINES).toReversed() ?? []
}

function remember(line: string): void {
  try {
    appendFileSync(historyFile(), `${line}\n`, { mode: 0o600 })
  } catch {
    // History is optional: the home directory may be missing or read-only.
  }
}

/** Whether a line may contain a password or token, and must stay out of the history file. */
function hasSecret(line: string): boolean {
  return /^\s*user\b|--(dest-)?(user|password)|password|token/.test(line)
}
