// When memory runs out, Linux kills the process with the highest score. Children inherit it.
import { writeFileSync } from 'node:fs'
import { unlessThrown } from '../base/index.ts'
import { textOrEmpty } from './files.ts'

const FILE = '/proc/self/oom_score_adj'

/** The adjustment of this process's score, from -1000 to 1000. */
export function oomScoreAdjustment(): number {
  return Number(textOrEmpty(FILE))
}

/** Does nothing where that is not allowed: only root outside containers may go below 0. */
export function adjustOomScore(adjustment: number): void {
  unlessThrown(() => writeFileSync(FILE, String(adjustment)))
}
