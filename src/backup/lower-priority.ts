import { existsSync, readdirSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

/** Where Linux lists the threads of this process. */
const THREADS = '/proc/self/task'
const PRIORITY = constants.priority.PRIORITY_BELOW_NORMAL

/** Lets others have the processor first: members on this machine serve while a backup is moved. */
export function stepAside(): void {
  // Linux has a priority for each thread; one that starts later takes that of who starts it.
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [0]
  for (const thread of threads) {
    try {
      // Higher is further behind: whoever was started so (`nice -n 19`) stays there.
      if (getPriority(thread) < PRIORITY) setPriority(thread, PRIORITY)
    } catch {
      // The thread has ended, or the system does not allow it: a backup is worth more than manners.
    }
  }
}
