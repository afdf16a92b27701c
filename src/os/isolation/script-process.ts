import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { delimiter } from 'node:path'
import { errorText, splitLines } from '../../base/index.ts'

const SYSTEM_DIRS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin']
const ERROR_TEXT_MAX = 2000

/** The folders in which the LAN and its machines look for programs. */
export function programDirs(): readonly string[] {
  const own = (process.env['PATH'] ?? '').split(delimiter).filter((dir) => dir.startsWith('/'))
  return [...new Set([...own, ...SYSTEM_DIRS])]
}

/** The host's proxy settings and session variables would mislead containerd and runc. */
export function cleanEnvironment(): Record<string, string> {
  return { PATH: programDirs().join(delimiter), HOME: '/run' }
}

/** The start of a command line that finds `ip` and `nft`, which a user's PATH often lacks. */
export function withProgramDirs(): readonly string[] {
  return ['env', `PATH=${programDirs().join(delimiter)}`]
}

/** A long-running child process that exchanges lines of text with this one. */
export class ScriptProcess {
  /** Resolves with the end of the process's error output once it has exited. */
  readonly ended: Promise<string>
  readonly #child: ChildProcessWithoutNullStreams
  readonly #lines: AsyncIterator<string>

  constructor([program = '', ...args]: readonly string[]) {
    // Detached, so that Ctrl-C reaches only this process, which then stops things in order.
    const child = spawn(program, args, { detached: true, env: cleanEnvironment(), cwd: '/' })
    let errors = ''
    child.stdin.on('error', () => undefined)
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      errors = (errors + text).slice(-ERROR_TEXT_MAX)
    })
    this.ended = new Promise((resolve) => {
      child.once('error', (error) => resolve(errorText(error)))
      child.once('close', () => resolve(errors.trim()))
    })
    this.#child = child
    this.#lines = splitLines(child.stdout)[Symbol.asyncIterator]()
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  /** The next line of output; undefined after the last. */
  async nextLine(): Promise<string | undefined> {
    const next = await this.#lines.next()
    return next.done === true ? undefined : next.value
  }

  /** The next line of output. Rejects with the error output if the process exits instead. */
  async expectLine(): Promise<string> {
    const line = await this.nextLine()
    if (line !== undefined) return line
    throw new Error((await this.ended) || 'the process was killed')
  }

  send(line: string): void {
    this.#child.stdin.write(`${line}\n`)
  }

  /** Closes the process's input, and waits until it has exited. */
  async finish(): Promise<void> {
    this.#child.stdin.end()
    await this.ended
  }
}
