// Runs the programs that build a release.
import { execFileSync, spawnSync } from 'node:child_process'

/** Returns the output, untranslated because it is parsed. Errors go to stderr. */
export function run(cwd, command, ...args) {
  const env = { ...process.env, LC_ALL: 'C' }
  const stdio = ['ignore', 'pipe', 2]
  return execFileSync(command, args, { cwd, env, stdio, encoding: 'utf8', maxBuffer: Infinity })
}

export function isInstalled(program) {
  return spawnSync(program, ['--version']).status === 0
}

export function npm(cwd, ...args) {
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
  return run(cwd, 'npm', ...args, `--prefix=${cwd}`, '--ignore-scripts', ...quiet)
}
