// Reads a job's output: how many tests passed, and why the others failed.
import type { Counts, Job } from './job.ts'
import { ALLOWED_SKIPS } from './suites.ts'

const COMMENT_LINES = 25
const DIAGNOSTIC_LINES = 80
const FAILURES_SHOWN = 10
const TAIL_LINES = 60

export interface Output {
  /** The exit status, or what else has ended the job. */
  readonly ending: number | string
  readonly stdout: string
  readonly stderr: string
}

export interface Judgement extends Counts {
  /** The lines to show: skips, comments that start with RETRY, and the causes of failures. */
  readonly details: readonly string[]
}

/** With `refusesSkips`, a skipped test fails unless `ALLOWED_SKIPS` lists it. */
export function judge(
  { name, printsTap }: Pick<Job, 'name' | 'printsTap'>,
  { ending, stdout, stderr }: Output,
  refusesSkips: boolean,
): Judgement {
  const lastWords = [...tail(stderr), `${name} ended with ${ending}.`]
  if (!printsTap) {
    if (ending === 0) return { passed: 1, failed: 0, skipped: 0, details: [] }
    return { passed: 0, failed: 1, skipped: 0, details: [...tail(stdout), ...lastWords] }
  }
  const lines = stdout.split('\n')
  const summary = lines.findLast((line) => line.startsWith('# { total: ')) ?? ''
  const count = (key: string) => Number(new RegExp(`\\b${key}: (\\d+)`).exec(summary)?.[1] ?? 0)
  // A file also fails when it crashes, or exits before tap has printed the summary.
  const isBroken = ending !== 0 || summary === ''
  const failed = Math.max(count('fail') + count('todo'), isBroken ? 1 : 0)
  const skips = lines.filter((line) => /^\s*(ok \d+|1\.\.0).*# SKIP/.test(line))
  const refused = refusesSkips ? skips.filter((line) => !isAllowedSkip(name, line)) : []
  const retries = lines.filter((line) => /^\s*# RETRY/.test(line))
  const details = [...skips, ...retries].map((line) => `    ${line.trim()}`)
  if (refused.length > 0) details.push(`${refused.length} of these skips are not in ALLOWED_SKIPS.`)
  if (failed > 0) {
    const failures = failuresIn(lines)
    details.push(...(failures.length > 0 ? failures : tail(stdout)), ...lastWords)
  }
  return { passed: count('pass'), failed: failed + refused.length, skipped: count('skip'), details }
}

function isAllowedSkip(name: string, text: string): boolean {
  return ALLOWED_SKIPS.some(({ file, line }) => file === name && line.test(text))
}

/** A wait that times out first describes the cluster in comments, so these are shown too. */
function failuresIn(lines: readonly string[]): readonly string[] {
  const failures = [...lines.keys()].filter((at) => /^\s*not ok/.test(lines[at] ?? ''))
  return failures.slice(0, FAILURES_SHOWN).flatMap((at) => {
    let from = at
    while (at - from < COMMENT_LINES && /^\s*#/.test(lines[from - 1] ?? '')) from--
    return [...lines.slice(from, at + 1), ...diagnosticsOf(lines, at)]
  })
}

/** The indented block below a failure. That of a whole subtest only says where it begins. */
function diagnosticsOf(lines: readonly string[], at: number): readonly string[] {
  const failure = lines[at] ?? ''
  if (failure.includes(' # time=')) return []
  const indent = ' '.repeat(failure.indexOf('not ok') + 2)
  const end = lines.findIndex((line, each) => each > at && !line.startsWith(indent))
  const block = lines.slice(at + 1, end < 0 ? undefined : end)
  if (block.length <= DIAGNOSTIC_LINES) return block
  return [...block.slice(0, DIAGNOSTIC_LINES), `${indent}(the output's file has the rest)`]
}

function tail(text: string): readonly string[] {
  return text.split('\n').filter(Boolean).slice(-TAIL_LINES)
}
