import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { COMPILE_CACHE } from '../../harness/compile-cache.ts'
import type { Mutant } from './mutant.ts'
import type { Finding } from './run-seeds.ts'

const run = promisify(execFile)
const fileOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

/** Runs a mutant's seeds in a process of its own. Rejects when its patch does not fit. */
export async function findMutant({ name }: Mutant): Promise<Finding> {
  return ask(name, ['--import', fileOf('./plant.ts'), fileOf('./run-seeds.ts')])
}

/** Whether the code as it is passes a seed that found a mutant: else the finding is none. */
export async function passesSound({ name }: Mutant, seed: number): Promise<boolean> {
  const finding = await ask(name, [fileOf('./run-seeds.ts'), String(seed), String(seed)])
  return finding.seed === 0
}

async function ask(name: string, args: readonly string[]): Promise<Finding> {
  const env = { ...COMPILE_CACHE, ...process.env, MUTANT: name, NODE_OPTIONS: '' }
  const { stdout } = await run(process.execPath, [...args], { env, maxBuffer: 2 ** 26 })
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Finding
}
