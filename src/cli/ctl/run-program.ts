import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { errorText } from '../../base/index.ts'
import type { Io } from './io.ts'

/** Signals as Go on Linux calls them, by number. */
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

/** Go has no exit code for who was ended by a signal, and says -1. */
const SIGNALLED = 255

/** How a program ended, as Go's os/exec says it; exit code 0 and no text for success. */
export interface Ending {
  readonly exitCode: number
  readonly text: string
}

/** Runs a program on our own streams, with `extra` in its environment. Never rejects. */
export function runProgram(
  { env }: Io,
  [program = '', ...args]: readonly string[],
  extra: Readonly<Record<string, string>>,
): Promise<Ending> {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      env: { ...env, ...extra },
      stdio: ['ignore', 'inherit', 'inherit'],
    })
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
