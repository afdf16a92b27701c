import { readFile } from 'node:fs/promises'
import { runProgram } from '../index.ts'
import { cleanEnvironment } from './script-process.ts'

const PRINT_CONTROLLERS = `cat "/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/cgroup.controllers"`

/**
 * The start of a command line that runs a program in a new scope of systemd. The user owns that
 * cgroup, and systemd removes it when its last process has ended.
 */
export function scopeCommand(uid: number, runtimeDir = `/run/user/${uid}`): readonly string[] {
  const flags = ['--scope', '--quiet', '--collect', '--property=Delegate=yes']
  const run = ['systemd-run', ...flags, '--description=Keelson node']
  if (uid === 0) return run
  // Only systemd-run may see the variable: runc and containerd would keep their state there.
  return ['env', `XDG_RUNTIME_DIR=${runtimeDir}`, ...run, '--user', 'env', '-u', 'XDG_RUNTIME_DIR']
}

/** The v2 controllers that a scope made by this command gets. None if no scope can be made. */
export async function controllersOfScope(command: readonly string[]): Promise<readonly string[]> {
  // systemd is told a pid, which means another process if it comes from another PID namespace.
  const first = await readFile('/proc/1/comm', 'utf8').catch(() => '')
  if (first.trim() !== 'systemd') return []
  const variables = Object.entries(cleanEnvironment()).map(([name, value]) => `${name}=${value}`)
  const probe = ['env', '-i', ...variables, ...command, 'sh']
  const text = await runProgram(probe, { input: PRINT_CONTROLLERS }).catch(() => '')
  return text.split(/\s+/).filter(Boolean)
}
