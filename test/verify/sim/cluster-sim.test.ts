import { spawnSync } from 'node:child_process'
import { test } from 'tap'
import { drawClusterRun, runClusterSeed } from '../../../src/verify/sim/cluster/index.ts'
import { ACTIVITIES } from '../../../src/verify/workloads/cluster/index.ts'

test('a cluster simulation with every activity passes, and applies the main rules', async (t) => {
  const users = { activities: ACTIVITIES, thinkMs: 3000 }
  // The rule `quiet` judges writes, and a settled cluster writes each Lease every two minutes.
  const quietMs = 130_000
  const options = { ...drawClusterRun(1), users, lifeMs: 40_000, quietMs, losesNode: false }
  const { problem, inconclusive, checks } = await runClusterSeed(1, options)
  t.strictSame({ problem, inconclusive }, { problem: undefined, inconclusive: undefined })
  const rules = [
    'surge',
    'ordinal',
    'overcommit',
    'device',
    'jobRun',
    'jobCount',
    'quota',
    'bounds',
    'affinity',
    'spread',
    'preemption',
    'probe',
    'namespace',
    'attachment',
    'settled',
    'quiet',
  ]
  for (const rule of rules) t.ok(checks.has(rule), `the rule ${rule} was applied`)
})

test('a cluster simulation gives the same digest for a seed in another process', async (t) => {
  const { digest } = await runClusterSeed(2, drawClusterRun(2))
  const args = ['src/verify/sim/main.ts', '--cluster', '--seed', '2']
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  t.equal(status, 0)
  t.match(stdout, `digest ${digest},`)
})

test('a DaemonSet keeps its available pod under simulated clock skew', async (t) => {
  const seed = 306_459_600
  t.equal((await runClusterSeed(seed, drawClusterRun(seed))).problem, undefined)
})

test('a cluster simulation in which no pod is bound is inconclusive', async (t) => {
  const users = { activities: [], thinkMs: 4000 }
  const options = { ...drawClusterRun(3), members: 1, users, faults: [], losesNode: false }
  const { problem, inconclusive } = await runClusterSeed(3, options)
  t.equal(problem, undefined)
  t.equal(inconclusive, 'only 0 pods were bound')
})
