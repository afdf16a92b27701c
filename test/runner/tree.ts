// What the runner reads from the checkout: its test files, their imports, and git's history.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Commits count as the latest if they are at most this much older than HEAD. */
const LATEST_SECONDS = 4 * 3600

export const fileOf = (name: string): string => `test/${name}.test.ts`

export function testNames(): readonly string[] {
  return readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => file.slice(0, -'.test.ts'.length))
    .toSorted()
}

/** A test's file, its helpers in test/, and the files of src/ that these import directly. */
export function importsOf(name: string): ReadonlySet<string> {
  const files = new Set([fileOf(name)])
  for (const file of files) {
    if (!file.startsWith('test/') || !existsSync(file)) continue
    for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(/from '(\.[^']+\.ts)'/g)) {
      const imported = join(dirname(file), path)
      if (existsSync(imported)) files.add(imported)
    }
  }
  return files
}

/** The files that differ from `since`, or else those of the latest commits and uncommitted ones. */
export function changedFiles(since: string | undefined): readonly string[] {
  const after = Number(git('log', '-1', '--format=%ct')) - LATEST_SECONDS
  const lists = [
    since === undefined ? git('log', `--since=@${after}`, '--name-only', '--format=') : '',
    git('diff', '--name-only', since ?? 'HEAD', '--'),
    git('ls-files', '--others', '--exclude-standard'),
  ]
  return [...new Set(lists.join('\n').split('\n'))].filter(Boolean)
}

/** The seed that `.ci/run` derives from the committed source. */
export function sourceSeed(): number {
  return 1 + Number.parseInt(git('rev-parse', 'HEAD:src').slice(0, 7), 16)
}

/** HEAD's commit, and a hash of the uncommitted changes if there are any. */
export function sourceId(): string {
  const commit = git('rev-parse', '--short', 'HEAD')
  const changes = git('status', '--porcelain') + git('diff', 'HEAD')
  if (changes === '') return commit
  return `${commit}+${createHash('sha256').update(changes).digest('hex').slice(0, 6)}`
}

function git(...args: readonly string[]): string {
  return execFileSync('git', args, { encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 28 }).trim()
}
