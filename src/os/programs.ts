import { spawn } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { basename, delimiter, join } from 'node:path'

/** An ordinary user's PATH often lacks these, where `ip` and `nft` live. */
const SYSTEM_DIRS = ['/usr/local/sbin', '/usr/sbin', '/sbin']

/** Runs the words that follow with a pipe as their input. */
const THROUGH_PIPE = ['/bin/sh', '-c', 'command -p cat | "$@"', 'sh']

/** A program is missing or has failed. The message has the program's own words. */
export class ProgramError extends Error {}

/** Options of {@link runProgram}. */
export interface RunProgramOptions {
  readonly input?: string | undefined
  /**
   * For a program that opens /dev/stdin. Node's "pipes" are sockets, which cannot be opened.
   * `signal` does not reach such a program.
   */
  readonly needsPipe?: boolean
  readonly cwd?: string | undefined
  /** Replaces the environment of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined
  /** Of the input and the output. `latin1` keeps every byte. */
  readonly encoding?: 'utf8' | 'latin1'
  /** Gets each line of the output, which is then not gathered. It must not throw. */
  readonly onLine?: ((line: string) => void) | undefined
  /** Gets the program's pid, unless it could not be started. */
  readonly onSpawn?: (pid: number | undefined) => void
  /** Kills the program. */
  readonly signal?: AbortSignal | undefined
}

/** The path of an installed program. */
export function findProgram(name: string): string | undefined {
  const dirs = [...(process.env['PATH'] ?? '').split(delimiter), ...SYSTEM_DIRS]
  const paths = name.includes('/') ? [name] : dirs.filter(Boolean).map((dir) => join(dir, name))
  return paths.find(isExecutable)
}

/** Runs a program without a shell. Resolves with its output, or rejects with its error text. */
export function runProgram(
  [name = '', ...args]: readonly string[],
  {
    input,
    needsPipe,
    cwd,
    env,
    encoding = 'utf8',
    onLine,
    onSpawn,
    signal,
  }: RunProgramOptions = {},
): Promise<string> {
  const path = findProgram(name)
  if (path === undefined) return Promise.reject(new ProgramError(`${name} is not installed`))
  const [program = path, ...words] = [...(needsPipe ? THROUGH_PIPE : []), path, ...args]
  return new Promise((resolve, reject) => {
    const child = spawn(program, words, { cwd, env, signal, killSignal: 'SIGKILL' })
    onSpawn?.(child.pid)
    let output = ''
    let errors = ''
    child.stdout.setEncoding(encoding).on('data', (text: string) => {
      output += text
      if (onLine === undefined) return
      const lines = output.split('\n')
      output = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text))
    // A program that fails early closes its input. Its exit status says why.
    child.stdin
      .on('error', () => undefined)
      .end(input === undefined ? undefined : Buffer.from(input, encoding))
    child.once('error', reject).once('close', (code, killer) => {
      if (code === 0) return resolve(output)
      const cause = errors.trim() || (killer ?? `exit status ${code}`)
      reject(new ProgramError(`${basename(name)} failed: ${cause}`))
    })
  })
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
