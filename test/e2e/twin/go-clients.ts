import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runProgram } from '../../../src/os/index.ts'
import { GO_SETTINGS } from '../../harness/go-program.ts'

const MODULE = 'test/e2e/twin/clients'
/** Otherwise Go's defaults, with which `.ci/tools etcd` has compiled the same packages. */
const OPTIMIZED = ['GOTOOLCHAIN=local', 'GOFLAGS=-buildvcs=false']
const programs = new Map<string, Promise<string>>()

/**
 * Builds a package of `clients/`, once in a process, and returns the program's path. The tests'
 * settings turn the optimizer off, and a first build with it can take a minute or two.
 */
export function buildClient(name: string, isOptimized = false): Promise<string> {
  const key = `${name} ${isOptimized}`
  const program = programs.get(key) ?? build(name, isOptimized ? OPTIMIZED : GO_SETTINGS)
  programs.set(key, program)
  return program
}

async function build(name: string, settings: readonly string[]): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'keelson-twin-'))
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  const program = join(dir, name)
  await runProgram(['env', ...settings, 'go', 'build', '-C', MODULE, '-o', program, `./${name}`])
  return program
}
