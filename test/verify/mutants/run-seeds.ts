// Runs the seeds of one mutant until one of them fails, and says which; sound code passes them all.
import { errorText } from '../../../src/base/index.ts'
import { runMemberSeed } from '../../../src/verify/sim/members/run.ts'
import { runRaftSeed } from '../../../src/verify/sim/index.ts'
import type { Mutant } from './mutant.ts'
import { mutantNamed } from './mutants.ts'

/** What came of it; `seed` 0 when none failed. */
export interface Finding {
  readonly seed: number
  readonly what: string
}

const mutant = mutantNamed(process.env['MUTANT'] ?? '')
const [from = 1, to = mutant.seedsMax] = process.argv.slice(2).map(Number)
process.stdout.write(`${JSON.stringify(await search(mutant, from, to))}\n`)

async function search(
  { world, breaks = /./ }: Mutant,
  first: number,
  last: number,
): Promise<Finding> {
  for (let seed = first; seed <= last; seed++) {
    if (world.type === 'cores') {
      const result = runRaftSeed(seed, { profile: world.profile })
      if (result.type === 'failed') return { seed, what: result.what }
      continue
    }
    if (world.type === 'cluster') {
      const { runClusterSeed } = await import('../../../src/verify/sim/cluster/index.ts')
      const { problem } = await runClusterSeed(seed, world.options)
      if (problem !== undefined) return { seed, what: problem }
      continue
    }
    if (world.type === 'failover') {
      const { runFailoverSeed } = await import('../../../src/verify/sim/failover/run.ts')
      const { problem } = await runFailoverSeed(seed)
      if (problem !== undefined) return { seed, what: problem }
      continue
    }
    if (world.type === 'volumes') {
      const { runVolumeSeed } = await import('../../../src/verify/sim/volumes/run.ts')
      const { problem } = await runVolumeSeed(seed)
      if (problem !== undefined) return { seed, what: problem }
      continue
    }
    if (world.type === 'unattended') {
      const { runUnattendedSeed } = await import('../../../src/verify/sim/unattended/run.ts')
      const { problem } = await runUnattendedSeed(seed)
      if (problem !== undefined && breaks.test(problem)) return { seed, what: problem }
      continue
    }
    try {
      const { violations } = await runMemberSeed(seed, world.options)
      if (violations[0] !== undefined) return { seed, what: violations[0] }
    } catch (error) {
      return { seed, what: errorText(error) }
    }
  }
  return { seed: 0, what: '' }
}
