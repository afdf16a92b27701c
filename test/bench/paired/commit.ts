import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { keelson, type Contender } from '../../harness/store/contender.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** The hash of the commit that git finds under this name, or undefined if there is none. */
export function findCommit(name: string): string | undefined {
  const args = ['rev-parse', '--quiet', '--verify', '--end-of-options', `${name}^{commit}`]
  const { status, stdout } = spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}

/** Builds a commit unless it is cached, to run on this Node. Undefined if the build fails. */
export function keelsonAt(hash: string): Contender | undefined {
  const build = spawnSync('bash', ['.ci/tools', `commit-${hash}`], {
    cwd: ROOT,
    stdio: ['ignore', 2, 2],
  })
  if (build.status !== 0) return undefined
  const main = join(ROOT, '.cache/commits', `${hash}-${process.version}`, 'dist/src/cli/main.js')
  return { name: 'commit', version: hash.slice(0, 8), command: [process.execPath, main, 'server'] }
}

/** This checkout on another Node. Undefined if that program cannot run it. */
export function keelsonOn(node: string): Contender | undefined {
  const { status, stdout } = spawnSync(node, ['--version'], { encoding: 'utf8' })
  if (status !== 0) return undefined
  const version = stdout.trim()
  // The bundle's code caches fit only the V8 that made them. Without them, a start costs more.
  const warm = [join(ROOT, 'cluster-scripts/build/warm-caches.mjs'), ROOT]
  if (version !== process.version && spawnSync(node, warm).status !== 0) return undefined
  return { name: 'node', version, command: [node, ...keelson().command.slice(1)] }
}
