import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { Patch } from '../mutants/patch.ts'
import type { ScopeReport } from './explore-scope.ts'

const PROGRAM = fileURLToPath(new URL('./search-process.ts', import.meta.url))
/** Node's default depends on the machine, and may be too small for the largest scope. */
const HEAP_MB = 4096

/** Searches a scope in a process of its own, whose core has the patch if there is one. */
export async function runSearch(scope: string, patch?: Patch): Promise<ScopeReport> {
  const args = [`--max-old-space-size=${HEAP_MB}`, PROGRAM, scope]
  const child = spawn(process.execPath, patch ? [...args, JSON.stringify(patch)] : args, {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
  const [output, [status, signal]] = await Promise.all([text(child.stdout), once(child, 'exit')])
  if (status !== 0) throw new Error(`the search of ${scope} ended with ${signal ?? status}`)
  return JSON.parse(output) as ScopeReport
}
