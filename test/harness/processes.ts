import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import { packageFile } from '../../src/base/packages/index.ts'
import { Program, type ProgramOptions } from './program.ts'

/** Of the program `keelson`. */
export const MAIN = packageFile('dist/src/cli/main.js')

// What is left to do when the test process ends without its teardowns: a crash, or a signal.
const lastResorts = new Set<() => void>()
process.once('exit', () => {
  for (const end of [...lastResorts].reverse()) end()
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => process.exit(1))
}

/** Has `now` called if the process ends before the test, and `end` when the test does. */
export function endWith(t: Test, end: () => unknown, now: () => void): void {
  lastResorts.add(now)
  t.teardown(async () => {
    await end()
    lastResorts.delete(now)
  })
}

/** Starts a program that ends with the test at the latest. */
export function startProgram(
  t: Test,
  command: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Program {
  return endWithTest(t, new Program(command, args, options))
}

/** Stops a program when the test ends, and returns it. */
export function endWithTest(t: Test, program: Program): Program {
  // Not killed at once: `keelson up` ends the members that it has started.
  endWith(
    t,
    () => program.stop(),
    () => program.signal('SIGTERM'),
  )
  return program
}

/** Starts `keelson` with these arguments. */
export function startKeelson(
  t: Test,
  args: readonly string[],
  options: ProgramOptions = {},
): Program {
  return startProgram(t, process.execPath, [MAIN, ...args], options)
}

/** A directory that goes with the test. Its path is short: unix sockets are made inside. */
export function temporaryDir(t: Test): string {
  const dir = mkdtempSync(join(tmpdir(), 'keelson-'))
  // After the processes in it, which were registered later and are torn down earlier.
  const remove = (): void => rmSync(dir, { recursive: true, force: true })
  endWith(t, remove, remove)
  return dir
}

/** Whether a process of this id exists. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** The command lines of this machine's processes. */
export function runningCommands(): readonly string[] {
  if (!existsSync('/proc/self/cmdline')) {
    return execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' }).split('\n')
  }
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.map((pid) => runningCommandOf(Number(pid)))
}

/** The command line of a process. Empty if it has ended, even if no parent has reaped it yet. */
export function runningCommandOf(pid: number): string {
  if (!existsSync('/proc/self/cmdline')) return isAlive(pid) ? String(pid) : ''
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')
  } catch {
    return ''
  }
}

/** The URL of a port that something else listens on. */
export async function occupy(t: Test, port = 0): Promise<string> {
  const server = createServer()
  await new Promise<void>((resolve) => {
    server.listen(port, '127.0.0.1', resolve)
  })
  t.teardown(() => server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
