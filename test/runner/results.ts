// The results of a gate, one line of JSON for each job. An interrupted run keeps what it finished.
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import type { Result } from './job.ts'

export function appendResult(file: string, result: Result): void {
  appendFileSync(file, `${JSON.stringify(result)}\n`)
}

/** All results in the order in which they came. A job that ran again has several. */
export function readResults(file: string): readonly Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.filter(Boolean).map((line) => JSON.parse(line) as Result)
}

/** The last result of each job. */
export function latest(results: readonly Result[]): readonly Result[] {
  return [...new Map(results.map((result) => [result.name, result])).values()]
}
