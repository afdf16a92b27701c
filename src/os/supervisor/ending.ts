import { constants } from 'node:os'
import { sleep } from '../../base/index.ts'
import { realClock } from '../index.ts'

/** The longest wait for a signal that the process sends to itself. */
const SIGNAL_LIMIT_MS = 1_000

/** Why a process ends: it was asked to, or it cannot go on. */
export type ProcessExitCause = { readonly signal: NodeJS.Signals } | { readonly error: Error }

/** Resolves at the first SIGTERM or SIGINT. The same signal again ends the process at once. */
export function untilSignalled(): Promise<ProcessExitCause> {
  return new Promise((resolve) => {
    const stop = (signal: NodeJS.Signals): void => resolve({ signal })
    process.once('SIGTERM', stop).once('SIGINT', stop)
  })
}

/** Dies by the signal, so that a service manager sees the cause. Delivery may take a moment. */
export async function dieBy(signal: NodeJS.Signals): Promise<never> {
  process.kill(process.pid, signal)
  await sleep(realClock, SIGNAL_LIMIT_MS)
  return process.exit(128 + constants.signals[signal])
}
