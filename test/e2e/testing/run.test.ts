import { readdirSync } from 'node:fs'
import { test, type Test } from 'tap'
import { keelson } from '../../harness/run-keelson.ts'
import {
  runningCommandOf,
  startKeelson,
  startProgram,
  temporaryDir,
} from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

// `keelson run`, and what a cluster leaves behind when the process that started it ends.

const TESTING = import.meta.resolve('keelson/testing')
const RUN = ['run', '--no-controllers']

/** An environment whose temporary files the test can see. */
function ownTemp(t: Test) {
  const dir = temporaryDir(t)
  return { env: { ...process.env, TMPDIR: dir }, files: () => readdirSync(dir) }
}

/** Starts a program that starts a cluster, prints its pid, and goes on with `rest`. */
async function startTest(t: Test, rest: string) {
  const { env, files } = ownTemp(t)
  const script = `import { startCluster } from '${TESTING}'
    const cluster = await startCluster({ controllers: false })
    console.log(cluster.pid)
    ${rest}`
  const args = ['--input-type=module', '-e', script]
  const program = startProgram(t, process.execPath, args, { env, detached: true })
  await program.says('\n')
  const pid = Number.parseInt(program.stdout)
  const leavesNothing = async (): Promise<void> => {
    await until('the cluster ends', () => runningCommandOf(pid) === '')
    t.strictSame(files(), [])
  }
  return { program, files, leavesNothing }
}

test('keelson run gives its command env, flags and signals, and returns its status', async (t) => {
  const { env, files } = ownTemp(t)
  const script = `trap 'exit 7' TERM; echo "$1 $ETCDCTL_ENDPOINTS $(grep -c server: "$KUBECONFIG")"
    while sleep 0.05; do :; done`
  const program = startKeelson(t, [...RUN, 'sh', '-c', script, 'sh', '--members'], { env })
  await program.says('\n')
  t.match(program.stdout, /^--members http:\/\/127\.0\.0\.1:\d+ 1\n$/)
  t.strictSame(await program.end('SIGTERM'), { code: 7, signal: null })
  t.strictSame([program.stderr, files()], ['', []])
})

test('keelson run reports bad input with one line and a nonzero exit status', async (t) => {
  const { env, files } = ownTemp(t)
  const cases: readonly [string, number, RegExp][] = [
    ['', 2, /missing required argument 'command'/],
    ['--members 10 -- true', 2, /want a number from 1 to 9/],
    ['--crds absent -- true', 1, /^keelson run: there is no file or folder \/.*absent$/m],
    ['-- ./absent', 127, /^keelson run: \.\/absent: command not found$/m],
  ]
  for (const [line, status, message] of cases) {
    const { code, err } = await keelson(t, [...RUN, ...line.split(' ').filter(Boolean)], { env })
    t.strictSame([code, err.split('\n').length], [status, 2], line)
    t.match(err, message)
  }
  t.strictSame(files(), [])
})

test('a test that never calls cluster.stop() still exits and leaves nothing behind', async (t) => {
  const { program, leavesNothing } = await startTest(t, '')
  t.equal((await program.exited).code, 0)
  await leavesNothing()
})

test("SIGKILL to a test's process group also ends its cluster and deletes its files", async (t) => {
  const { program, files, leavesNothing } = await startTest(t, 'setInterval(() => {}, 1000)')
  t.equal(files().length, 1)
  await program.endGroup('SIGKILL')
  await leavesNothing()
})

test('SIGKILL to a test cluster fails its calls and leaves no files behind', async (t) => {
  const rest = `process.kill(cluster.pid, 'SIGKILL'); await cluster.leader()`
  const { program, leavesNothing } = await startTest(t, rest)
  await program.exited
  t.match(program.stderr, /the cluster's process has ended: killed by SIGKILL/)
  await leavesNothing()
})
