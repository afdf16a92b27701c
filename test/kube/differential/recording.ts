import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { exactText, parseExact } from '../../../src/kube/api/numbers/exact-json.ts'

// A recording has one JSON value a line, so that a change shows as a small diff. Paths start at
// the root of the repository, where tests and recorders run.

const LINES_SHOWN = 5

/** The values of a recording. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows the lines
// oxlint-disable-next-line no-unnecessary-type-parameters -- the recorder wrote this type
export function readRecording<Line>(path: string): readonly Line[] {
  return linesOf(path).map((line) => parseExact(line) as Line)
}

/** Writes a recording. Under `test/record.ts --check`, fails the process if it would change. */
export function writeRecording(path: string, values: readonly unknown[]): void {
  const lines = values.map((value) => exactText(value))
  if (process.env['RECORD_CHECK'] !== '1') {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, lines.map((line) => `${line}\n`).join(''))
    process.stdout.write(`${path}: wrote ${lines.length} lines\n`)
    return
  }
  const recorded = new Set(linesOf(path))
  const changed = lines.filter((line) => !recorded.has(line))
  process.stdout.write(`${path}: ${changed.length} of ${lines.length} lines would change\n`)
  for (const line of changed.slice(0, LINES_SHOWN)) process.stdout.write(`  ${line}\n`)
  if (changed.length > 0 || recorded.size !== new Set(lines).size) process.exitCode = 1
}

function linesOf(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : []
}
