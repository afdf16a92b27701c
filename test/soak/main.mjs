// More of what CI checks: fresh seeds, mutants, damage, long chaos and fuzzing.
//
//   npm run soak [-- WORD...]                   the parts whose name has all words; all take hours
//   npm run soak -- --sample TEXT [--minutes N]  small steps chosen by TEXT, for three minutes
//
// Continues after a failure, and exits with 1 at the end.
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { runSample } from './sample.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))

const tools = (...args) =>
  spawnSync('bash', ['.ci/tools', ...args], { cwd: root, stdio: 'inherit' }).status === 0

/** Name, arguments of Node, environment, and the argument of .ci/tools that the part needs. */
const PARTS = [
  ['simulation of whole members', 'dist/src/verify/sim/main.js --seeds 8000'],
  ['simulation of the whole cluster', 'dist/src/verify/sim/main.js --cluster --seeds 1000'],
  ['simulation of failover', 'dist/src/verify/sim/main.js --failover --seeds 5000'],
  ['simulation of volumes', 'dist/src/verify/sim/main.js --volumes --seeds 5000'],
  ['simulation of raft', 'dist/src/verify/sim/main.js --cores --seeds 500000'],
  ['mutants', 'test/verify/mutants/main.ts'],
  ['explore all scopes of raft', 'test/verify/explore/main.ts'],
  ['explore the planted bugs of raft', 'test/verify/explore/main.ts --planted'],
  ['a simulated month', 'test/soak/month/main.ts'],
  ['damage of the blocks of a disk', 'test/bench/measure/main.ts damage'],
  ['chaos', 'dist/src/verify/chaos/main.js --minutes 30 --no-open'],
  ['leaks under chaos', 'dist/src/verify/chaos/main.js --soak --minutes 120 --auth --no-open'],
  ['chaos on machines', 'dist/src/verify/chaos/main.js --machines 3 --minutes 30 --no-open'],
  [
    'budgets of availability',
    'dist/src/verify/chaos/main.js --machines 3 --budgets --minutes 30 --no-open',
  ],
  ['views of health', 'dist/src/verify/chaos/main.js --machines 3 --health --no-open'],
  [
    'chaos of volumes',
    'dist/src/verify/chaos/main.js --machines 3 --volumes --minutes 30 --no-open',
  ],
  ['bugs that the core must catch', 'test/runner/main.ts soak/planted/stories'],
  ['checks of the chaos on machines', 'test/runner/main.ts soak/planted/chaos'],
  [
    'checks of long chaos and of the mutants',
    'test/runner/main.ts soak/chaos-rounds soak/planted/mutants',
  ],
  ['an hour of churn on machines', 'test/bench/measure/main.ts leaks'],
  ['overload', 'test/bench/measure/main.ts overload'],
  ['a short overload with fixed bounds', 'test/runner/main.ts soak/bench/overload'],
  [
    'objects over etcd',
    'test/runner/main.ts kubectl helm -client client-node object',
    { OBJECT_STORE: 'etcd' },
  ],
  ['workload scenarios on Kubernetes', 'test/runner/main.ts soak/workloads-on-upstream'],
  ['pod scenarios on Kubernetes', 'test/runner/main.ts soak/pods-on-upstream'],
  ['recorded answers of kube-apiserver and of the releases', 'test/record.ts --check'],
  ['40 plans beside what really happens', 'test/runner/main.ts plan/on-', { ROUNDS: '40' }],
  ['40 plans of mistakes', 'test/runner/main.ts plan/on-', { ROUNDS: '0', BREAKAGES: '40' }],
  ['both blind sets of why', 'test/runner/main.ts pods/why.test', { THREADS: 'all' }],
  ['a slow control plane', 'test/runner/main.ts slow-control-plane'],
  ['20 test clusters at once', 'test/runner/main.ts soak/many-clusters'],
  ['leftovers of 200 pods', 'test/runner/main.ts soak/pod-leftovers'],
  ['moves of 1 GB with kills', 'test/runner/main.ts soak/full-size-move'],
  ['scenarios with one kind of fault', 'test/runner/main.ts soak/member-scenarios'],
  [
    'checks of the scenarios and the benchmark',
    'test/runner/main.ts soak/planted/scenarios soak/bench/compare',
  ],
  ['fuzz, a million inputs each', 'test/runner/main.ts fuzz', { FUZZ_EACH: '1000000' }],
  [
    'generated requests',
    'test/runner/main.ts conformance/gateway conformance/every-request',
    { FUZZ_INPUTS: '1000000' },
  ],
  ['same answers as etcd 3.7', 'test/runner/main.ts beside-etcd', { ETCD: 'etcd-3.7' }, 'etcd-3.7'],
  ['benchmarks under a control plane', 'test/runner/main.ts soak/bench/kubernetes'],
  ["etcd's benchmark tool", 'test/runner/main.ts soak/bench/go', {}, 'etcd-3.7'],
  ['package from a tarball', 'test/runner/main.ts package/install', { PACKAGE_STARTS: '20' }],
  [
    'package from a git URL',
    'test/runner/main.ts package/install',
    { PACKAGE_STARTS: '20', PACKAGE_FROM: 'git' },
  ],
]

const { values, positionals: words } = parseArgs({
  options: { sample: { type: 'string' }, minutes: { type: 'string', default: '3' } },
  allowPositionals: true,
})
process.env.PATH += `:${root}.cache/bin`
if (values.sample !== undefined) {
  process.exit((await runSample(root, values.sample, Number(values.minutes))) ? 0 : 1)
}

const chosen = PARTS.filter(([name]) => words.every((word) => name.includes(word)))
if (chosen.length === 0) {
  process.stderr.write(`the parts are: ${PARTS.map(([name]) => name).join('; ')}\n`)
  process.exit(2)
}
const hasTools = tools()
const results = chosen.map(([name, command, more, tool]) => {
  process.stdout.write(`\n== ${name}\n`)
  const began = performance.now()
  const hasTool = tool === undefined || tools(tool)
  const env = { ...process.env, ...more }
  const { status } = spawnSync(process.execPath, command.split(' '), {
    cwd: root,
    env,
    stdio: 'inherit',
  })
  const minutes = ((performance.now() - began) / 60_000).toFixed(1)
  const passed = hasTool && status === 0
  return { passed, line: `${passed ? 'ok    ' : 'FAILED'} ${name}, ${minutes} min` }
})
process.stdout.write(`\n${results.map(({ line }) => line).join('\n')}\n`)
process.exitCode = hasTools && results.every(({ passed }) => passed) ? 0 : 1
