// When memory runs out, Linux kills the process with the highest score. Children inherit it.
import { writeFileSync } from 'node:fs'
import { unlessThrown } from '../base/index.ts'
import { textOrEmpty } from './files.ts'

/** The adjustment of this process's score, from -1000 to 1000. */
export function oomScoreAdjustment(): number {
  return Number(textOrEmpty('/proc/self/oom_score_adj'))
}

/** Does nothing where that is not allowed: only root outside containers may go below 0. */
export function adjustOomScore(adjustment: number, pid: number | 'self' = 'self'): void {
  unlessThrown(() => writeFileSync(`/proc/${pid}/oom_score_adj`, String(adjustment)))
}

/** Takes an inherited protection from this process or a child, whose work can be repeated. */
export function dropOomProtection(pid: number | 'self' | undefined): void {
  if (pid !== undefined && oomScoreAdjustment() < 0) adjustOomScore(0, pid)
}
