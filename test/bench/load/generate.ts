import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { LoadSpec } from './load-spec.ts'
import type { LoadFigures } from './tally.ts'
import { costOfCall, usageOf, type Usage } from '../../harness/usage.ts'

const GENERATOR = fileURLToPath(new URL('./generator.ts', import.meta.url))

const NOTHING: Usage = { cpuMs: 0, diskBytes: 0 }

/** A load's results, and its cost to the servers. */
export interface Generated extends LoadFigures {
  /** Server CPU time in microseconds per call. */
  readonly cpu: number
  /** Bytes that the servers wrote to disk per call. */
  readonly written: number
}

/**
 * Runs one load in a separate process. `during` starts after the warm-up, and the load ends early
 * when it completes.
 */
export function generate(
  spec: LoadSpec,
  pids: readonly number[],
  during?: () => Promise<void>,
): Promise<Generated> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [GENERATOR, JSON.stringify(spec)], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    // If a server has exited, its usage cannot be read and the measurement fails.
    const spentUntilNow = (): Usage => {
      try {
        return usageOf(pids)
      } catch (error) {
        child.kill()
        reject(error)
        return NOTHING
      }
    }
    const spent = { before: NOTHING, after: NOTHING }
    let done = Promise.resolve()
    child.once('message', () => {
      spent.before = spentUntilNow()
      if (during !== undefined) done = during().finally(() => child.connected && child.send('end'))
      // The `close` handler below reports the failure.
      done.catch(() => undefined)
    })
    let text = ''
    child.stdout?.on('data', (chunk: Buffer) => {
      spent.after = spentUntilNow()
      text += chunk.toString()
    })
    let why = ''
    child.stderr?.on('data', (chunk: Buffer) => (why += chunk.toString()))
    child.once('error', reject)
    child.once('close', (code) => {
      if (code !== 0) return reject(new Error(`the load failed: ${why}`))
      const figures = JSON.parse(text) as LoadFigures
      const cost = costOfCall(spent.before, spent.after, figures.calls)
      done.then(() => resolve({ ...figures, ...cost }), reject)
    })
  })
}
