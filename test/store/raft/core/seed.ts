import { seededRandom, type Random } from '../../../../src/base/index.ts'
import { freshSeed } from '../../../harness/seeds.ts'

/** This run's seed: `SEED=7` replays one. It is printed with the test's name. */
export const SEED = freshSeed()

/** The generator of this run. */
export function runRandom(): Random {
  return seededRandom(SEED)
}
