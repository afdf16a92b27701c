// Takes the fence out of the cgroup of the agent that has started it.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FENCE_NAME, waitUntil } from './guard-files.ts'

const ROOT = '/sys/fs/cgroup'
const SYSTEMD_MS = 2000
const START_UNIT = [
  'call',
  'org.freedesktop.systemd1',
  '/org/freedesktop/systemd1',
  'org.freedesktop.systemd1.Manager',
  'StartTransientUnit',
  'ssa(sv)a(sa(sv))',
]

/** Returns the name of the new cgroup. Where systemd runs, it owns the tree and is asked first. */
export function leaveCgroup(): string {
  const scope = `${FENCE_NAME}-${process.pid}.scope`
  if (existsSync('/run/systemd/private') && enterScope(scope)) return scope
  for (const hierarchy of hierarchies()) enterCgroup(hierarchy)
  return `the cgroup /${FENCE_NAME}`
}

/** Without default dependencies, a shutdown does not stop the scope while pods still run. */
function enterScope(scope: string): boolean {
  const properties = [
    ['PIDs', 'au', '1', String(process.pid)],
    ['Description', 's', 'Keelson, the fence of replicated volumes'],
    ['DefaultDependencies', 'b', 'false'],
  ]
  const args = [...START_UNIT, scope, 'fail', String(properties.length), ...properties.flat(), '0']
  try {
    execFileSync('busctl', args, { stdio: 'ignore', timeout: SYSTEMD_MS, killSignal: 'SIGKILL' })
  } catch {
    return false
  }
  // The call only queues a job.
  return waitUntil(() => readFileSync('/proc/self/cgroup', 'utf8').includes(scope), SYSTEMD_MS)
}

function hierarchies(): readonly string[] {
  const isHierarchy = (dir: string): boolean => existsSync(join(dir, 'cgroup.procs'))
  if (isHierarchy(ROOT)) return [ROOT]
  const found = readdirSync(ROOT, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => join(ROOT, name))
    .filter(isHierarchy)
  if (found.length === 0) throw new Error(`no cgroups are mounted at ${ROOT}`)
  return found
}

function enterCgroup(hierarchy: string): void {
  const dir = join(hierarchy, FENCE_NAME)
  mkdirSync(dir, { recursive: true })
  // A v1 cpuset starts with no CPUs, and refuses processes.
  if (existsSync(join(dir, 'tasks')) && existsSync(join(dir, 'cpuset.cpus'))) {
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      writeFileSync(join(dir, file), readFileSync(join(hierarchy, file)))
    }
  }
  writeFileSync(join(dir, 'cgroup.procs'), String(process.pid))
}
