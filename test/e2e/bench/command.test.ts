import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'tap'
import { CASES, title } from '../../bench/index.ts'
// Not behind the door: only the command needs them.
import { markAgainst, putCpu, ratio, reached } from '../../bench/marks.ts'
import { until } from '../../harness/until.ts'

const MAIN = fileURLToPath(new URL('../../bench/main.ts', import.meta.url))

/** With nothing on PATH there is no etcd to compare with, whatever the machine has. */
const bench = (...args: readonly string[]) => benchIn({}, ...args)
const benchIn = (env: NodeJS.ProcessEnv, ...args: readonly string[]) =>
  spawnSync(process.execPath, [MAIN, ...args], { encoding: 'utf8', env: { PATH: '', ...env } })

interface Json {
  readonly servers: readonly { readonly name: string }[]
  readonly cases: readonly {
    readonly title: string
    readonly figures: readonly { readonly rate: number; readonly cpu: number }[]
  }[]
  readonly judged: readonly { readonly mark?: { readonly reached: string } }[]
}

test('the bench command runs the selected cases and writes the results as JSON', (t) => {
  const json = join(t.testdir(), 'bench.json')
  const only = 'lease.*1 member|^start, 1 member'
  const { status, stderr, stdout } = bench('--quick', '--only', only, '--json', json)
  t.equal(status, 0, stderr)
  t.match(stderr, 'Keelson alone')
  t.match(stderr, '--quick leaves out 2 of 3 cases')
  t.match(stderr, '1/1 lease keep-alive, 100 streams, 1 member: keelson, round 1 of 1')
  t.match(stdout, 'lease keep-alive, 100 streams, 1 member')
  t.match(stdout, 'not compared')
  t.notMatch(stdout, '≤', 'what is to be a part of etcd has no mark without it')
  const { cases, judged, servers } = JSON.parse(readFileSync(json, 'utf8')) as Json
  t.same(
    servers.map(({ name }) => name),
    ['keelson'],
  )
  t.equal(cases.length, 1)
  const [figures] = cases[0]?.figures ?? []
  t.ok((figures?.rate ?? 0) > 100, `${figures?.rate} renewals/s`)
  t.ok((figures?.cpu ?? 0) > 0.5, `${figures?.cpu} µs a renewal`)
  t.same(
    judged.flatMap(({ mark }) => mark?.reached ?? []),
    ['alone'],
  )
  t.end()
})

test('the bench command exits with status 2 on invalid arguments', (t) => {
  const none = bench('--only', 'no such case')
  t.equal(none.status, 2)
  t.match(none.stderr, 'put, 100 in flight, 3 members')
  t.equal(bench('--only', '(').status, 2)
  t.equal(bench('--nonsense').status, 2)
  const missing = bench('--peer-bin', '/nowhere/etcd')
  t.equal(missing.status, 2)
  t.match(missing.stderr, 'no etcd at /nowhere/etcd')
  const svg = join(t.testdir(), 'bench.svg')
  t.match(bench('--chart', svg), { status: 2, stderr: '--chart has nothing to compare with' })
  t.notOk(existsSync(svg))
  t.match(bench('--api', '--side', 'peer'), { status: 2, stderr: 'has nothing to measure' })
  t.match(bench('--api', '--only', 'no such case'), { status: 2, stderr: 'server-side apply' })
  const floods = { status: 2, stderr: '30 lists to the leader' }
  t.match(bench('--neighbours', '--only', 'no such case'), floods)
  t.match(bench('--large', '--only', 'no such case'), { status: 2, stderr: '2,000,000 keys' })
  t.equal(bench('--rounds', '0').status, 2)
  const { stderr } = benchIn({ TMPDIR: '/dev/shm' }, '--peer-bin', '/nowhere/etcd')
  t.match(stderr, '/dev/shm is in memory', 'nothing is synced there')
  t.end()
})

test('bench --draw combines the results of several runs in one chart', (t) => {
  const dir = t.testdir()
  const svg = join(dir, 'bench.svg')
  const files = Object.entries({ etcd: 0.25, kubernetes: 3 }).map(([name, ratio]) => {
    const servers = ['keelson', name].map((each) => ({ name: each, version: '1' }))
    const judged = [{ case: 'put', metric: 'cpu', ours: ratio, theirs: 1, ratio }]
    writeFileSync(join(dir, name), JSON.stringify({ servers, judged }))
    return join(dir, name)
  })
  t.equal(bench('--chart', svg, '--draw', ...files).status, 0)
  t.match(
    readFileSync(svg, 'utf8'),
    /etcd 1[^]*"better"[^]*>0.25<[^]*kubernetes 1[^]*"worse"[^]*>3.0</,
  )
  t.match(bench('--chart', svg, '--draw', svg), { status: 2, stderr: 'files that --json wrote' })
  t.end()
})

test('the bench command leaves no data behind after SIGINT, SIGTERM or SIGHUP', async (t) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    const dir = t.testdir()
    const env = { PATH: '', TMPDIR: dir }
    const args = ['--only', '^empty', '--json', join(dir, 'bench.json')]
    const child = spawn(process.execPath, [MAIN, ...args], { env, stdio: 'ignore' })
    const ended = once(child, 'exit')
    const serverBegan = (): boolean =>
      readdirSync(dir).some((name) => existsSync(join(dir, name, 'm1')))
    await until('a server starts', () => serverBegan() || child.exitCode !== null)
    // More than once, as npm and impatient people do.
    const again = setInterval(() => child.kill(signal), 1)
    await ended
    clearInterval(again)
    t.same(readdirSync(dir), [], `${signal} leaves nothing`)
  }
})

test('each benchmark case has a unique title', (t) => {
  t.equal(new Set(CASES.map(title)).size, CASES.length)
  t.end()
})

test('benchmark targets depend on the etcd version that is compared', (t) => {
  t.same(markAgainst(putCpu, '3.7.3'), { must: 0.5, aim: 0.25 })
  t.same(markAgainst(putCpu, '3.4.23'), { must: 0.65 })
  t.same(markAgainst(ratio(2, 4), '3.4.23'), { must: 2, aim: 4 })
  const faster = ratio(2, 4)
  t.same(
    [1.9, 2, 4, undefined].map((value) => reached(value, faster, true)),
    ['missed', 'must', 'aim', 'alone'],
  )
  const cheaper = ratio(0.5, 0.25)
  t.same(
    [0.51, 0.5, 0.25].map((value) => reached(value, cheaper, false)),
    ['missed', 'must', 'aim'],
  )
  t.end()
})
