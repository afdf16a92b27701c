import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { isatty } from 'node:tty'

const SIGNALS = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP', 'SIGUSR2'] as const
/** A terminal sends these to the command too, and a second one would cut its clean-up short. */
const FROM_KEYBOARD: readonly string[] = ['SIGINT', 'SIGQUIT']
/** A shell's exit statuses. */
const EXIT_NOT_EXECUTABLE = 126
const EXIT_NOT_FOUND = 127
const EXIT_SIGNALLED = 128

/**
 * Runs a user's program on this terminal with more variables, and passes signals on. Resolves with
 * its status as a shell gives it. `caller` begins the message if it cannot start.
 */
export function runInForeground(
  caller: string,
  command: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv,
): Promise<number> {
  const child = spawn(command, args, { stdio: 'inherit', env: { ...process.env, ...variables } })
  for (const signal of SIGNALS) {
    const hasArrived = isatty(0) && FROM_KEYBOARD.includes(signal)
    process.on(signal, () => hasArrived || child.kill(signal))
  }
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => {
      resolve(signal === null ? (code ?? 0) : EXIT_SIGNALLED + constants.signals[signal])
    })
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      const why = { ENOENT: 'command not found', EACCES: 'permission denied' }[code ?? '']
      console.error(`${caller}: ${command}: ${why ?? message}`)
      resolve(code === 'ENOENT' ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE)
    })
  })
}
