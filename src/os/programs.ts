import { spawn } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { basename, delimiter, join } from 'node:path'

/** An ordinary user's PATH often lacks these, where `ip` and `nft` live. */
const SYSTEM_DIRS = ['/usr/local/sbin', '/usr/sbin', '/sbin']

/** Options of {@link runProgram}. */
export interface ProgramOptions {
  readonly input?: string | undefined
  readonly cwd?: string | undefined
  /** Replaces the environment of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined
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
  { input, cwd, env, signal }: ProgramOptions = {},
): Promise<string> {
  const path = findProgram(name)
  if (path === undefined) return Promise.reject(new Error(`${name} is not installed`))
  return new Promise((resolve, reject) => {
    const child = spawn(path, args, { cwd, env, signal, killSignal: 'SIGKILL' })
    let output = ''
    let errors = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text))
    // A program that fails early closes its input. Its exit status says why.
    child.stdin.on('error', () => undefined).end(input)
    child.once('error', reject).once('close', (code, killer) => {
      if (code === 0) return resolve(output)
      const cause = errors.trim() || (killer ?? `exit status ${code}`)
      reject(new Error(`${basename(name)} failed: ${cause}`))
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
