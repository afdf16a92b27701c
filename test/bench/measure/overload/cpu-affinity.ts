import { spawnSync } from 'node:child_process'
import { cpus } from 'node:os'

/**
 * Pins this process to half of the CPUs and `others` to the rest, so that the load generator takes
 * no CPU from the servers. The returned function unpins this process. Has no effect with a single
 * CPU or without `taskset`.
 */
export function separateCpus(others: readonly number[]): () => void {
  const last = cpus().length - 1
  const half = Math.ceil(last / 2)
  if (half === 0) return () => {}
  pin(process.pid, `0-${half - 1}`)
  for (const pid of others) pin(pid, `${half}-${last}`)
  return () => pin(process.pid, `0-${last}`)
}

function pin(pid: number, processors: string): void {
  spawnSync('taskset', ['--all-tasks', '--cpu-list', '--pid', processors, `${pid}`])
}
