import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'tap'
import { keelson } from '../../harness/index.ts'
import { commitOf, LAST_RELEASE, needsRelease } from '../promises/releases.ts'
import { chart } from '../../bench/chart.ts'
import { KEYS } from '../../bench/load/loads.ts'
import { NEIGHBOUR_CASES } from '../../bench/neighbours.ts'
import { estimate } from '../../bench/paired/interval.ts'
import { pairedJson, showPaired } from '../../bench/paired/report.ts'
import { compareInRounds, type PairedResult, type RunRound } from '../../bench/paired/rounds.ts'

const MAIN = fileURLToPath(new URL('../../bench/main.ts', import.meta.url))
const bench = (...args: readonly string[]) =>
  spawnSync(process.execPath, [MAIN, ...args], { encoding: 'utf8' })

test("paired benchmarks compute a Student's t confidence interval on log ratios", (t) => {
  // The logarithms 1 to 5 have the mean 3 and the standard error 0.7071, and t is 2.776.
  const { ratio, interval = [] } = estimate([1, 2, 3, 4, 5].map(Math.exp))
  t.same(
    [ratio, ...interval].map((value) => Math.log(value).toFixed(3)),
    ['3.000', '1.037', '4.963'],
  )
  // For 20 degrees of freedom, t is 2.086. These logarithms have the standard error 1.354.
  const many = estimate(Array.from({ length: 21 }, (_, at) => Math.exp(at - 10)))
  t.equal(Math.log(many.interval?.[1] ?? 0).toFixed(2), '2.82')
  t.same(estimate([1]), { ratio: 1, interval: undefined })
  t.end()
})

test('paired benchmarks cancel out host speed, and a failed server loses only that round', async (t) => {
  const costs = { keelson: 90, older: 100, etcd: 45 }
  const sides = Object.keys(costs).map((name) => ({ ...keelson(), name, version: '1' }))
  const on = {
    name: 'put',
    members: 3,
    keys: KEYS,
    marks: { cpu: { on: 'ratio', must: 1 } },
  } as const
  const firsts: unknown[] = []
  const saved: unknown[] = []
  const round: RunRound = async (order) => {
    const slowdown = firsts.push(order[0]?.name)
    const failed = slowdown === 2 ? ['etcd has ended'] : []
    const figures = order.map(({ name }) => {
      if (name === 'etcd' && failed.length > 0) return undefined
      return { cpu: costs[name as keyof typeof costs] * slowdown }
    })
    return { comparisons: [{ on, figures }], skipped: [], failed }
  }
  const result = await compareInRounds(
    sides,
    3,
    round,
    () => {},
    ({ pairs }) => saved.push(pairs[0]?.rounds.length),
  )
  t.same(firsts, ['keelson', 'older', 'etcd'], 'each side is the first once')
  t.same(
    result.pairs.map(({ rounds }) => rounds),
    [
      [0.9, 0.9, 0.9],
      [2, 2],
    ],
  )
  t.same(saved, [1, 2, 3], 'each round is offered for saving')
  const shown = showPaired(sides, result)
  t.match(shown, /older 1 .* 0\.90 to 0\.90 +│ lower/)
  t.match(shown, /etcd 1 .* 2\.00 to 2\.00 +│ higher +│ 1, missed/)
  t.match(shown, 'FAILED: round 2 of 3: etcd has ended')
  const drawn = chart([JSON.parse(pairedJson(sides, result))])
  t.match(drawn, 'keelson 1 beside etcd 1')
  t.same(drawn.match(/class="(better|worse)"/g), ['class="worse"'], 'only the peer is drawn')
})

test('a paired flood has its target for latency against etcd, and for its rate against a commit', async (t) => {
  const sides = ['keelson', 'commit', 'etcd'].map((name) => ({ ...keelson(), name, version: '1' }))
  const figures = [
    { quietP99: 10, slowdown: 4, floodRate: 80 },
    { quietP99: 40, floodRate: 100 },
    { quietP99: 200, slowdown: 40, floodRate: 100 },
  ]
  const comparisons = NEIGHBOUR_CASES.slice(1, 2).map((on) => ({ on, figures }))
  const round: RunRound = async () => ({ comparisons, skipped: [], failed: [] })
  const result = await compareInRounds(sides, 1, round, () => {})
  t.same(
    result.pairs.flatMap(({ metric, against, mark }) =>
      mark ? `${metric}, ${against}: ${mark.reached}` : [],
    ),
    ['quietP99, etcd 1: must', 'slowdown, etcd 1: must', 'floodRate, commit 1: missed'],
  )
  t.match(showPaired(sides, result), 'aim 3, missed')
})

test(
  'bench --against measures a commit and this checkout in alternation',
  needsRelease(LAST_RELEASE),
  (t) => {
    const json = join(t.testdir(), 'paired.json')
    const only = '--only=^get, 100 in flight, 1 member$'
    const flags = ['--quick', '--rounds=2', '--side=keelson', only, `--json=${json}`]
    const commit = commitOf(LAST_RELEASE)
    const { status, stderr, stdout } = bench(...flags, '--against', commit)
    t.equal(status, 0, stderr)
    t.match(stderr, new RegExp(`round 2 of 2: .*: commit ${commit}, turn 2 of 2`))
    t.match(stdout, new RegExp(`CPU µs/call +│ commit ${commit} .* [\\d.]+ to `))
    const { pairs } = JSON.parse(readFileSync(json, 'utf8')) as PairedResult
    t.same(
      pairs.map(({ metric, rounds }) => `${metric} ${rounds.length}`),
      ['rate 2', 'cpu 2', 'p50 2', 'p99 2', 'rss 2'],
    )
    t.end()
  },
)

test('the bench command rejects flags that leave no pair of servers to compare', (t) => {
  t.match(bench('--against', 'no-such'), { status: 2, stderr: 'has no commit no-such' })
  t.match(bench('--paired', '--side=keelson'), { status: 2, stderr: 'add --against COMMIT' })
  t.match(bench('--against-node', 'no-such'), {
    status: 2,
    stderr: 'no-such is missing, or cannot run Keelson',
  })
  t.match(bench('--paired', '--plan'), { status: 2, stderr: 'has no peer' })
  t.match(bench('--paired', '--move'), { status: 2, stderr: 'cannot be used with' })
  t.end()
})
