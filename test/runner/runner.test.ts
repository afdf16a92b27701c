import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { runningCommandOf, temporaryDir } from '../harness/processes.ts'
import { until } from '../harness/until.ts'
import { checkJobs } from './checks.ts'
import { withCosts, type CostedJob } from './costs.ts'
import { fileJobs } from './files.ts'
import type { Result } from './job.ts'
import { judge } from './judge.ts'
import { summaryText } from './report.ts'
import { appendResult } from './results.ts'
import { runJobs, type RunOptions } from './run-jobs.ts'
import { nextJob } from './schedule.ts'
import { distanceOf, EXTRA_SECONDS, secondsOf, select } from './select.ts'
import * as suites from './suites.ts'
import { importsOf, testNames } from './tree.ts'

const { isIn } = suites
const ALL = withCosts([...fileJobs(testNames(), 1, false), ...checkJobs(1)])
const PASSING = 'ok 1\n# { total: 1, pass: 1 }\n'

const namesOf = (jobs: readonly { name: string }[]) => jobs.map(({ name }) => name).toSorted()

function job(name: string, more: Partial<CostedJob> = {}): CostedJob {
  const cost = { seconds: 10, cpuSeconds: 10 }
  const repeat = `repeat ${name}`
  return {
    name,
    argv: [],
    env: process.env,
    repeat,
    printsTap: false,
    sharing: 'shared',
    ...cost,
    ...more,
  }
}

function result(name: string, failed: number, source = 'now'): Result {
  return { name, repeat: 'again', source, seconds: 1, cpuSeconds: 1, passed: 1, failed, skipped: 0 }
}

async function runScript(t: Test, script: string, more: Partial<RunOptions> = {}) {
  const outputDir = temporaryDir(t)
  const results: Result[] = []
  const lines: string[] = []
  await runJobs([job('script', { argv: ['sh', '-c', script, process.execPath] })], {
    cores: 2,
    jobsMax: 4,
    outputDir,
    refusesSkips: true,
    hangMs: 90_000,
    source: '',
    signal: new AbortController().signal,
    print: (line) => lines.push(line),
    onResult: (each) => results.push(each),
    ...more,
  })
  const stdout = readFileSync(join(outputDir, 'script.stdout'), 'utf8')
  return { results, printed: lines.join('\n'), stdout }
}

function runner(...args: readonly string[]) {
  return spawnSync(process.execPath, ['test/runner/main.ts', ...args], { encoding: 'utf8' })
}

void test("the test runner's suite lists name only tests and paths that exist", async (t) => {
  const { ALONE, ON_HOST_NETWORK, AREAS, ALLOWED_SKIPS, STORE, NOT_STORE } = suites
  const skipping = ALLOWED_SKIPS.map(({ file }) => file)
  const lists = [ALONE, ON_HOST_NETWORK, STORE, NOT_STORE, skipping, ...Object.values(AREAS)]
  t.strictSame(
    lists.flat().filter((entry) => !ALL.some(({ name }) => isIn([entry], name))),
    [],
  )
  t.strictSame(
    Object.keys(AREAS).filter((path) => !existsSync(path)),
    [],
  )
})

void test('the folder of a new test decides its suite', async (t) => {
  const folders = ['state/lease', 'e2e/basics', 'e2e/stories', 'verify/sim', 'e2e/new', 'soak']
  t.strictSame(
    folders.map((folder) => suites.suiteOf(`${folder}/new`)),
    ['quick', 'quick', 'core', 'core', 'sliced', 'soak'],
  )
})

void test('the core suite and the rotating slices cover every test exactly once', async (t) => {
  const { core, sliceCount } = select(ALL, 1, () => Infinity)
  const slices = Array.from(
    { length: sliceCount },
    (_, at) => select(ALL, 77 + at, () => Infinity).slice,
  )
  t.strictSame(namesOf([...core, ...slices.flat()]), namesOf(ALL))
})

void test('test selection stays within its time budget, and lists the tests it omits', async (t) => {
  const jobs = Array.from({ length: 300 }, (_, at) => job(`area/${at}`))
  const chosen = select(jobs, 1, (name) => (name === 'area/1' ? 0 : 1))
  t.equal(secondsOf([...chosen.slice, ...chosen.touched]), EXTRA_SECONDS)
  t.equal(chosen.touched[0]?.name, 'area/1', 'the nearest test comes first')
  t.strictSame(
    namesOf([...chosen.slice, ...chosen.touched, ...chosen.touchedLeftOut]),
    namesOf(jobs),
  )
})

void test('the test runner ranks tests by their distance from a changed file', async (t) => {
  const distance = (name: string, file: string) => distanceOf(name, importsOf(name), [file])
  const failover = 'e2e/machines/failover'
  t.equal(distance(failover, `test/${failover}.test.ts`), 0)
  t.equal(
    distance(failover, 'src/kube/network/failover/node-failure-detector.ts'),
    1,
    'by its area',
  )
  t.equal(
    distance(failover, 'src/verify/chaos/machines/availability-probers.ts'),
    1,
    "by a helper's import",
  )
  t.equal(distance('store/member/heal', 'src/store/member/loop/new.ts'), 1, 'by its folder')
  t.equal(distance(failover, 'test/e2e/machines/shop.ts'), 2)
  t.equal(distance(failover, 'src/console/page/main.tsx'), Infinity)
})

void test('the test runner starts a job only when its share of the cores is free', async (t) => {
  const next = (waiting: CostedJob[], running: CostedJob[]) =>
    nextJob(waiting, running, { cores: 2, jobsMax: 4 })?.name
  const busy = job('busy')
  const idle = job('idle', { seconds: 100, cpuSeconds: 1 })
  const alone = job('alone', { sharing: 'alone' })
  const ports = job('ports', { sharing: 'ports' })
  const background = job('background', { sharing: 'background' })
  t.equal(next([busy, idle], []), 'idle', 'the longest comes first')
  t.equal(next([idle], [busy, busy]), undefined)
  t.equal(next([busy], [busy, idle]), undefined)
  t.equal(next([idle], [busy, idle]), 'idle')
  t.equal(next([idle], [idle, idle, idle, idle]), undefined)
  t.equal(next([background], [busy, busy]), 'background')
  t.equal(next([background], [busy, background]), undefined)
  t.equal(next([ports], [ports]), undefined)
  t.equal(next([alone], [background]), undefined)
  t.equal(next([alone], []), 'alone')
  t.equal(next([idle], [alone]), undefined)
})

void test('the test runner fails a file that crashes, ends early or skips unexpectedly', async (t) => {
  const judged = (stdout: string, ending = 0, refusesSkips = true) =>
    judge(
      { name: 'e2e/package/audit', printsTap: true },
      { ending, stdout, stderr: 'why' },
      refusesSkips,
    )
  t.match(judged(PASSING), { passed: 1, failed: 0 })
  t.equal(judged(PASSING, 139).failed, 1)
  t.match(judged('ok 1\n'), { failed: 1, details: ['ok 1', 'why'] })
  t.equal(judged(`ok 2 # SKIP no root\n${PASSING}`).failed, 1)
  t.equal(judged(`ok 2 # SKIP no root\n${PASSING}`, 0, false).failed, 0)
  t.equal(judged(`ok 2 # SKIP NOT AUDITED\n${PASSING}`).failed, 0)
  const failing = 'ok 1\n# the pod is Pending\nnot ok 2\n# { total: 2, pass: 1, fail: 1 }'
  const long = `not ok 1\n${'  at: there\n'.repeat(40)}  diff: the values\nok 2\n`
  t.match(judged(long, 1).details.join('\n'), /the values\nwhy/)
  t.match(judged(failing, 1), { failed: 1, details: ['# the pod is Pending', 'not ok 2'] })
})

void test('the test runner runs a failing job once, and prints its error and command', async (t) => {
  const { results, printed } = await runScript(t, 'echo the cause >&2; exit 3')
  t.strictSame(
    results.map(({ failed }) => failed),
    [1],
  )
  t.match(printed, /^not ok .*\nthe cause\nscript ended with 3.\n.*\n +repeat script$/)
})

void test("the test runner counts a child's CPU time and kills leftover processes", async (t) => {
  const spin = '"$0" -e "while (process.cpuUsage().user < 3e5);"'
  const { results, stdout } = await runScript(t, `${spin}; sleep 600 & echo $!`)
  t.ok(Number(results[0]?.cpuSeconds) >= 0.25)
  await t.resolves(until('sleep ends', () => runningCommandOf(Number(stdout)) === ''))
})

void test('the test runner fails a job that hangs, and records no interrupted job', async (t) => {
  t.match(await runScript(t, 'sleep 600', { hangMs: 300 }), {
    results: [{ failed: 1 }],
    printed: /still ran after/,
  })
  t.strictSame((await runScript(t, 'sleep 600', { signal: AbortSignal.timeout(300) })).results, [])
})

void test('the test summary flags stale results and flaky tests', async (t) => {
  const results = [
    result('flaky', 1),
    result('flaky', 0),
    result('mended', 1, 'old'),
    result('mended', 0),
    result('kept', 0, 'old'),
  ]
  const text = summaryText(results, 'now')
  t.match(text, /^1 results are from old, not now.\nFLAKY: flaky .*\n.*\n3 passed, 0 failed$/)
})

const skip = !existsSync('.git') && 'results name their commit, and this is no clone'

void test(
  'a resumed test run selects only the files that failed or have not run',
  { skip },
  async (t) => {
    const file = join(temporaryDir(t), 'results.jsonl')
    appendResult(file, result('base/crc', 0))
    appendResult(file, result('base/fifo', 1))
    const args = ['base/crc', 'base/fifo', 'base/later', `--results=${file}`]
    t.equal(runner(...args, '--list').stdout, 'base/fifo\nbase/later\n')
    t.match(runner('--summary', `--results=${file}`), { status: 1, stdout: /FAILED: base\/fifo/ })
  },
)

void test('the test runner rejects an unknown test name or flag and runs nothing', async (t) => {
  t.match(runner('base/crc', 'no-such-test'), { status: 2, stderr: /has no-such-test in its path/ })
  t.match(runner('--core', '--full'), { status: 2, stderr: /one suite/ })
  t.match(runner('--al'), { status: 2, stderr: /--al/ })
})
