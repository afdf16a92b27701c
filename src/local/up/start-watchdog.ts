import { readdir, readFile } from 'node:fs/promises'
import { setTimeout as wait } from 'node:timers/promises'
import { runProgram } from '../../os/index.ts'
import { stateInStat } from '../../store/process/local-cluster/member-pid.ts'

/** Process states that mean running, waiting for a CPU, or waiting for the disk (U on macOS). */
const BUSY = /^[RDU]/

/** Options of {@link untilStalled}. */
export interface StartupWatchdogOptions {
  readonly sampleMs: number
  /** How much idle time counts as a stall. */
  readonly idleMs: number
  readonly signal: AbortSignal
}

/**
 * Resolves once the processes have all been idle for `idleMs` in total, and rejects when the signal
 * aborts. Time in which one of them is busy does not count, so a slow or overloaded machine delays
 * a start but does not fail it.
 */
export async function untilStalled(
  pids: readonly number[],
  { sampleMs, idleMs, signal }: StartupWatchdogOptions,
): Promise<void> {
  for (let idleSoFar = 0; idleSoFar < idleMs;) {
    await wait(sampleMs, undefined, { signal })
    // A process that has exited has no states.
    const states = await Promise.all(pids.map((pid) => threadStates(pid).catch(() => [])))
    if (!states.flat().some((state) => BUSY.test(state))) idleSoFar += sampleMs
  }
}

/** Of all threads, because LevelDB recovers in the thread pool while the main thread sleeps. */
async function threadStates(pid: number): Promise<readonly string[]> {
  if (process.platform !== 'linux') {
    return [(await runProgram(['ps', '-o', 'stat=', '-p', String(pid)])).trim()]
  }
  const states = (await readdir(`/proc/${pid}/task`)).map(async (thread) =>
    stateInStat(await readFile(`/proc/${pid}/task/${thread}/stat`, 'utf8')),
  )
  return Promise.all(states)
}
