// Runs test files, two at a time, and prints each file's time. test/suites.mjs has the lists.
//
//   npm test                the quick suite
//   npm run test:full       all other files
//   npm test -- raft mvcc   the files, of any suite, whose path contains one of the words
//
// Each file is a plain Node process that prints TAP, which is kept in artifacts/tap/. tap's own
// runner is not used: its loader slows the start of every file and of every process they spawn.
import { spawn } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ALONE, NIGHTLY, QUICK, SMOKE } from './suites.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const JOBS = Number(process.env.TEST_JOBS ?? 2)
const TIMEOUT_S = 900
const FAILURE_LINES = 25
const FAILURES_SHOWN = 10

const say = (text) => process.stdout.write(`${text}\n`)
const matches = (entry, name) => (entry.endsWith('/') ? name.startsWith(entry) : name === entry)
const isIn = (list, name) => list.some((entry) => matches(entry, name))

/** Lists the sources, because dist/ keeps the output of deleted files. */
function allNames() {
  return readdirSync(`${root}test`, { recursive: true })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => file.slice(0, -'.test.ts'.length))
    .toSorted()
}

function chooseNames(args) {
  const all = allNames()
  const expand = (entry) => all.filter((name) => matches(entry, name))
  const stale = [QUICK, SMOKE, NIGHTLY, ALONE].flat().find((entry) => expand(entry).length === 0)
  if (stale !== undefined) throw new Error(`test/suites.mjs lists ${stale}, which does not exist`)
  const words = args.filter((arg) => arg !== '--full' && arg !== '--smoke')
  if (words.length > 0) {
    return all.filter((name) => words.some((word) => `${name}.test.ts`.includes(word)))
  }
  if (args.includes('--full')) return all.filter((name) => !isIn([...QUICK, ...NIGHTLY], name))
  return [...new Set((args.includes('--smoke') ? SMOKE : QUICK).flatMap(expand))]
}

/**
 * Whether a test, or a test helper that it imports, may listen on etcd's default ports, as
 * `keelson up` does. Two such files must not run at the same time.
 */
function usesDefaultPorts(name) {
  const files = new Set([`${root}test/${name}.test.ts`])
  const texts = []
  for (const file of files) {
    const text = readFileSync(file, 'utf8')
    texts.push(text)
    for (const [, path] of text.matchAll(/from '(\.[^']+\.ts)'/g)) {
      const imported = join(dirname(file), path)
      if (imported.startsWith(`${root}test/`) && existsSync(imported)) files.add(imported)
    }
  }
  const spawns = files.has(`${root}test/cluster/processes.ts`)
  return spawns && texts.some((text) => /['`]up[' ]|launch\.sh|\b2379\b/.test(text))
}

/** Runs one file. Its output goes to a file, which a leaked child process cannot hold open. */
async function runFile(name) {
  const report = `${root}artifacts/tap/${name}.tap`
  mkdirSync(dirname(report), { recursive: true })
  const output = openSync(report, 'w')
  const began = performance.now()
  const child = spawn(process.execPath, ['--enable-source-maps', `dist/test/${name}.test.js`], {
    cwd: root,
    env: { TAP_TIMEOUT: String(TIMEOUT_S), ...process.env },
    stdio: ['ignore', output, 'inherit'],
  })
  closeSync(output)
  const ending = await new Promise((resolve, reject) => {
    child.once('error', reject).once('exit', (code, signal) => resolve(signal ?? code))
  })
  const seconds = (performance.now() - began) / 1000
  const lines = readFileSync(report, 'utf8').split('\n')
  const result = { name, seconds, ...count(lines, ending) }
  printResult(result, lines, ending)
  return result
}

function count(lines, ending) {
  const summary = lines.findLast((line) => line.startsWith('# { total: ')) ?? ''
  const of = (key) => Number(new RegExp(`\\b${key}: (\\d+)`).exec(summary)?.[1] ?? 0)
  // A file also fails when it crashes, or exits before tap has printed the summary.
  const isBroken = ending !== 0 || summary === ''
  const failed = Math.max(of('fail') + of('todo'), isBroken ? 1 : 0)
  return { passed: of('pass'), failed, skipped: of('skip') }
}

function printResult({ name, seconds, failed }, lines, ending) {
  say(`${failed === 0 ? 'ok    ' : 'not ok'} ${seconds.toFixed(1).padStart(6)} s  ${name}`)
  for (const line of lines) if (/^\s*ok \d+ .*# SKIP/.test(line)) say(`         ${line.trim()}`)
  if (failed === 0) return
  const failures = [...lines.keys()].filter((at) => /^\s*not ok/.test(lines[at]))
  for (const at of failures.slice(0, FAILURES_SHOWN)) {
    say(lines.slice(at, at + FAILURE_LINES).join('\n'))
  }
  say(`${name} ended with ${ending}; its full output is in artifacts/tap/${name}.tap`)
}

/** One job first takes the files that use default ports. Then all jobs share the others. */
async function runAll(names) {
  const results = []
  const drain = async (queue) => {
    while (queue.length > 0) results.push(await runFile(queue.shift()))
  }
  const alone = names.filter((name) => isIn(ALONE, name))
  const serial = names.filter((name) => !alone.includes(name) && usesDefaultPorts(name))
  const shared = names.filter((name) => !alone.includes(name) && !serial.includes(name))
  const others = Array.from({ length: JOBS - 1 }, () => drain(shared))
  await Promise.all([drain(serial).then(() => drain(shared)), ...others])
  await drain(alone)
  return results
}

const names = chooseNames(process.argv.slice(2))
if (names.length === 0) process.stderr.write('no test file matches\n')
const results = await runAll(names)
const total = (key) => results.reduce((sum, result) => sum + result[key], 0)
const slowest = results.toSorted((a, b) => b.seconds - a.seconds).slice(0, 10)
if (results.length > slowest.length) {
  say('\nslowest:')
  for (const { name, seconds } of slowest) say(`${seconds.toFixed(0).padStart(6)} s  ${name}`)
}
for (const { name, failed } of results) if (failed > 0) say(`FAILED: ${name}`)
say(`${results.length} files in ${(performance.now() / 1000).toFixed(0)} s`)
say(`${total('skipped')} skipped\n${total('passed')} passed, ${total('failed')} failed`)
process.exitCode = total('failed') === 0 && total('passed') > 0 ? 0 : 1
