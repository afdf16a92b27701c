import { existsSync, readdirSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

/** Where Linux lists the threads of this process. */
const THREADS = '/proc/self/task'
const PRIORITY = constants.priority.PRIORITY_BELOW_NORMAL

/** Lowers this process's CPU priority, so that members on this machine keep serving. */
export function lowerPriority(): void {
  // Linux has a priority per thread, and a new thread inherits its creator's.
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [0]
  for (const thread of threads) {
    try {
      // A higher number is a lower priority; a process started with `nice -n 19` keeps that.
      if (getPriority(thread) < PRIORITY) setPriority(thread, PRIORITY)
    } catch {
      // The thread has ended, or the system forbids it. The backup goes on regardless.
    }
  }
}
