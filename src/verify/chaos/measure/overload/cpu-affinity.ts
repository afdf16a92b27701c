import { spawnSync } from 'node:child_process'
import { cpus } from 'node:os'

/**
 * Gives this process one half of the processors and `others` the rest, until what is answered is
 * called. Clients are elsewhere as a rule: what they spend shall not be missing to whom they ask.
 * Where that cannot be, all share.
 */
export function keepApart(others: readonly number[]): () => void {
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
