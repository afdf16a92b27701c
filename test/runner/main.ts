// The command line of the runner. docs/testing.md describes its use.
import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { errorText } from '../../src/base/index.ts'
import { checkJobs, lintJobs } from './checks.ts'
import { recordCosts, withCosts } from './costs.ts'
import { fileJobs } from './files.ts'
import type { Job, Result } from './job.ts'
import { selectionText, summaryText } from './report.ts'
import { appendResult, latest, readResults } from './results.ts'
import { runJobs } from './run-jobs.ts'
import { distanceOf, select } from './select.ts'
import { isOfStore, suiteOf } from './suites.ts'
import { changedFiles, fileOf, importsOf, sourceId, sourceSeed, testNames } from './tree.ts'

const USAGE = `usage: npm test [-- [SUITE | WORD...] [OPTION...]]

Runs the quick suite, or the test files whose path contains one of the words.

Suites. Unlike .ci/run, they do not run the quick suite first:
  --lint           the linter and the formatter
  --core           the stories, the promises and the simulators
  --gate           the core, a slice of the rest, and the tests of the latest changes
  --full           the test files that neither the quick suite nor the soak has
  --all            the same, with the simulators and a sample of the soak
  --store          all tests of the foundations, the client and the store, also the quick ones

Options:
  --list           run nothing, and print what would run; with --gate, also what would not
  --since COMMIT   with --gate: count all changes after this commit as the latest
  --results FILE   add the results to this file, and leave out the tests that have passed there
  --summary        run nothing, and print the summary of that file
  --record-costs   write the time and CPU of the passed tests into test/runner/costs.tsv`

const HANG_MS = 25 * 60_000
/** More cores are left unused, since memory and the disk would limit more clusters at once. */
const CORES_MAX = 4

const FLAG = { type: 'boolean' } as const
const TEXT = { type: 'string' } as const

function readArguments() {
  const suites = { lint: FLAG, core: FLAG, gate: FLAG, full: FLAG, all: FLAG, store: FLAG }
  const others = { list: FLAG, since: TEXT, results: TEXT, summary: FLAG, 'record-costs': FLAG }
  const options = { ...suites, ...others, help: FLAG }
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  const chosen = Object.keys(suites).filter((name) => name in values)
  if (chosen.length + Math.min(positionals.length, 1) > 1) {
    throw new Error('choose either one suite, or files by words')
  }
  if (values.since !== undefined && !values.gate) throw new Error('--since needs --gate')
  if (values.summary && values.results === undefined) throw new Error('--summary needs --results')
  const seed = numberIn('FRESH_SEED') ?? (values.gate ? sourceSeed() : randomInt(1, 1e9))
  return { ...values, words: positionals, seed }
}

type Arguments = ReturnType<typeof readArguments>

function numberIn(variable: string): number | undefined {
  const text = process.env[variable]
  if (text === undefined) return undefined
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new Error(`${variable} must be a whole number above 0`)
  return Number(text)
}

function chooseJobs(
  { words, seed, ...args }: Arguments,
  earlier: readonly Result[],
): readonly Job[] {
  const names = testNames()
  const files = (isChosen: (name: string) => boolean) =>
    fileJobs(names.filter(isChosen), seed, words.length > 0)
  const unknown = words.find((word) => !names.some((name) => fileOf(name).includes(word)))
  if (unknown !== undefined) throw new Error(`no test file has ${unknown} in its path`)
  if (words.length > 0) return files((name) => words.some((word) => fileOf(name).includes(word)))
  if (args.lint) return lintJobs()
  if (args.store)
    return [...files(isOfStore), ...checkJobs(seed).filter(({ name }) => isOfStore(name))]
  if (!(args.full || args.all || args.core || args.gate))
    return files((name) => suiteOf(name) === 'quick')

  const full = files((name) => ['core', 'sliced'].includes(suiteOf(name)))
  if (args.full) return full
  const all = withCosts([...full, ...checkJobs(seed)])
  if (args.all) return all
  if (args.core) return all.filter(({ name }) => suiteOf(name) === 'core')
  const changed = changedFiles(args.since)
  const chosen = select(all, seed, (name) => distanceOf(name, importsOf(name), changed))
  console.log(selectionText(chosen))
  // The fix of a failure may have changed the slice, and that test must still run again.
  const failed = all.filter(({ name }) => earlier.some((one) => one.name === name && one.failed))
  return [...new Set([...chosen.core, ...chosen.slice, ...chosen.touched, ...failed])]
}

/** Resolves with the exit status. */
async function main(args: Arguments): Promise<number> {
  if (args.help) {
    console.log(USAGE)
    return 0
  }
  const file = args.results
  const source = file === undefined ? '' : sourceId()
  const checks = [...lintJobs(), ...checkJobs(args.seed)]
  const allNames = [...testNames(), ...checks.map(({ name }) => name)]
  const earlier = file === undefined ? [] : readResults(file)
  const jobs = args.summary ? [] : chooseJobs(args, earlier)
  const names = args.summary ? allNames : jobs.map(({ name }) => name)
  const results: Result[] = earlier.filter(({ name }) => names.includes(name))
  // The linter judges the whole tree, so any change outdates its result.
  const passed = latest(results).filter(
    (one) => !one.failed && (!args.lint || one.source === source),
  )
  const open = jobs.filter((job) => !passed.some(({ name }) => name === job.name))
  if (args.list) {
    if (!args.gate) for (const { name } of open) console.log(name)
    return 0
  }

  const interrupt = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort())
  const cores = Math.min(availableParallelism(), CORES_MAX)
  await runJobs(withCosts(open), {
    cores,
    jobsMax: numberIn('TEST_JOBS') ?? 2 * cores,
    outputDir: 'artifacts/tap',
    refusesSkips: process.env['TEST_NO_SKIPS'] === '1',
    hangMs: HANG_MS,
    source,
    signal: interrupt.signal,
    print: console.log,
    onResult(result) {
      results.push(result)
      if (file !== undefined) appendResult(file, result)
    },
  })
  if (interrupt.signal.aborted) {
    console.error('The run was interrupted.')
    return 130
  }
  if (args['record-costs']) recordCosts(allNames, results)
  if (!args.summary) console.log(`The run took ${(performance.now() / 1000).toFixed(0)} s.`)
  console.log(summaryText(results, source))
  const final = latest(results)
  return final.some((one) => one.passed > 0) && final.every((one) => one.failed === 0) ? 0 : 1
}

process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
process.env['PATH'] += `:/usr/sbin:/sbin:${resolve('.cache/bin')}`
try {
  process.exitCode = await main(readArguments())
} catch (error) {
  console.error(`${errorText(error)}\nFor the usage: npm test -- --help`)
  process.exitCode = 2
}
