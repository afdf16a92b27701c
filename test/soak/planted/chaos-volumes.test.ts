// Chaos with --volumes catches a second writer, and writes that are deleted with their only copy.
import { test } from 'tap'
import { runMachineChaos } from '../../../src/verify/chaos/machines/run.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { temporaryDir } from '../../harness/processes.ts'

const skip = (await siteObstacle(false, true)) ?? false

/** It pauses each agent for longer than a failover takes, and lets the copies recover between. */
const SEED = 1_080_920

void test(
  `volume chaos detects a planted second writer and lost writes, seed ${SEED}`,
  { skip, timeout: 900_000 },
  async (t) => {
    const { problems } = await runMachineChaos({
      seed: SEED,
      seconds: 160,
      machines: 3,
      kinds: ['pauseAgent'],
      hasVolumes: true,
      preloads: [new URL('plant-volumes.ts', import.meta.url).href],
      dir: temporaryDir(t),
      keep: false,
      signal: new AbortController().signal,
      tell: (progress) => t.comment(progress),
    })
    const found = problems.join('\n')
    t.comment(found)
    t.match(found, /^twins: ledger-[12] started on/m, 'a guard that does not kill')
    t.match(found, /^records: ledger-[12] lost \d+/m, 'files that are not set aside')
  },
)
