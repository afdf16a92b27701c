import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { errorText, unlessThrown } from '../../base/index.ts'
import { processTree } from '../../os/index.ts'
import type { CtlIo } from './io.ts'

/** Go's names for Linux signals, indexed by number. */
const SIGNALS = [
  '',
  'hangup',
  'interrupt',
  'quit',
  'illegal instruction',
  'trace/breakpoint trap',
  'aborted',
  'bus error',
  'floating point exception',
  'killed',
  'user defined signal 1',
  'segmentation fault',
  'user defined signal 2',
  'broken pipe',
  'alarm clock',
  'terminated',
]

/** Go reports exit code -1 for a process that a signal killed. */
const SIGNALLED = 255

/** How long a program that is stopped may clean up. */
const STOP_GRACE_MS = 2000
const STOP_POLL_MS = 50

/** A child's exit code and Go's os/exec message for it. The text is empty on success. */
export interface CtlChildExit {
  readonly exitCode: number
  readonly text: string
}

/**
 * Runs a program on this process's stdout and stderr, with `extra` variables. `stop` ends it with
 * all that it has started. Never rejects.
 */
export function runProgram(
  { env }: CtlIo,
  [program = '', ...args]: readonly string[],
  extra: Readonly<Record<string, string>>,
  stop?: AbortSignal,
): Promise<CtlChildExit> {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      env: { ...env, ...extra },
      stdio: ['ignore', 'inherit', 'inherit'],
    })
    const onStop = (): void => endTree(child.pid)
    stop?.addEventListener('abort', onStop)
    child.once('exit', () => stop?.removeEventListener('abort', onStop))
    child.once('error', (error: NodeJS.ErrnoException) => {
      const missing = `exec: "${program}": executable file not found in $PATH`
      resolve({ exitCode: 1, text: error.code === 'ENOENT' ? missing : errorText(error) })
    })
    child.once('close', (code, signal) => {
      if (signal !== null) {
        const name = SIGNALS[constants.signals[signal]] ?? signal
        return resolve({ exitCode: SIGNALLED, text: `signal: ${name}` })
      }
      resolve({ exitCode: code ?? 1, text: code === 0 ? '' : `exit status ${code}` })
    })
  })
}

function endTree(root: number | undefined): void {
  const send = (pids: readonly number[], signal: NodeJS.Signals | 0): readonly number[] =>
    pids.filter((pid) => unlessThrown(() => process.kill(pid, signal)))
  const deadline = performance.now() + STOP_GRACE_MS
  let left = send(root === undefined ? [] : processTree(root), 'SIGTERM')
  const timer = setInterval(() => {
    left = send(left, 0)
    if (left.length > 0 && performance.now() < deadline) return
    clearInterval(timer)
    send(left.flatMap(processTree), 'SIGKILL')
  }, STOP_POLL_MS)
}
