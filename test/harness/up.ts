// How a test gets a cluster of real processes with the Kubernetes API: it runs `keelson up`.
import type { Test } from 'tap'
import type { ConsoleLink } from '../../src/console/process/one-time-console-links.ts'
import type { UpClusterFile } from '../../src/store/process/local-cluster/index.ts'
import { startKeelson } from './processes.ts'
import type { Program, ProgramOptions } from './program.ts'
import { until } from './until.ts'

const START_MS = 120_000

/** The line of `keelson up --json`. */
export interface UpRecord extends UpClusterFile, ConsoleLink {
  readonly kubeconfig: string
  readonly nodes: readonly string[]
  readonly runtime: string
}

/** A running `keelson up`, and what it has printed. */
export interface Up extends UpRecord {
  readonly program: Program
  readonly endpoints: readonly string[]
}

/** Starts `keelson up` without a way out, and waits until it serves. */
export async function startUp(
  t: Test,
  dir: string,
  flags: readonly string[],
  options: ProgramOptions = {},
): Promise<Up> {
  const args = ['up', '--json', '--offline', `--data-dir=${dir}`, ...flags]
  const program = startKeelson(t, args, options)
  const record = await recordOf(program)
  return { ...record, program, endpoints: record.members.map(({ client }) => client) }
}

/** Waits until an `up --json` of any release, package or user serves. */
export async function recordOf(up: Program): Promise<UpRecord> {
  await until('keelson up serves', () => up.stdout.includes('\n') || !!up.ending, START_MS)
  if (up.ending !== undefined) throw new Error(`keelson up ended: ${up.stderr}`)
  return JSON.parse(up.stdout) as UpRecord
}
