// The judges of chaos on machines catch bugs in a real machine.
import { test } from 'tap'
import { runMachineChaos } from '../../../src/verify/chaos/machines/run.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { temporaryDir } from '../../harness/processes.ts'

const skip = (await siteObstacle(true)) ?? false

/** The users of this seed roll the StatefulSet with the volumes out three times. */
const SEED = 11

void test(
  `machine chaos detects planted pod, volume and policy bugs, seed ${SEED}`,
  { skip },
  async (t) => {
    const { problems } = await runMachineChaos({
      seed: SEED,
      seconds: 25,
      machines: 1,
      kinds: [],
      preloads: [new URL('plant.ts', import.meta.url).href],
      dir: temporaryDir(t),
      keep: false,
      signal: new AbortController().signal,
      tell: (progress) => t.comment(progress),
    })
    const found = problems.join('\n')
    t.match(found, /^twins: \S+ started on machine-1 while it still ran/m, 'a pod that ends late')
    t.match(found, /^records: ledger-\d lost \d+/m, 'a volume that is wiped')
    t.match(found, /^policy: \d+ denied requests reached vault-/m, 'a policy that is ignored')
  },
)

void test(
  'machine chaos reports an upgrade whose DNS failures exceed its budget',
  { skip },
  async (t) => {
    const noStandIn = encodeURIComponent('if (process.argv.includes(`__dns`)) process.exit(1)')
    const { problems } = await runMachineChaos({
      seed: SEED,
      seconds: 5,
      machines: 1,
      kinds: ['upgrade'],
      hasBudgets: true,
      preloads: [`data:text/javascript,${noStandIn}`],
      dir: temporaryDir(t),
      keep: false,
      signal: new AbortController().signal,
      tell: (progress) => t.comment(progress),
    })
    t.match(
      problems.join('\n'),
      /^availability: \d+ calls of the DNS failed .* "upgrade machine-1"/m,
    )
  },
)
