import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { quote } from '../../base/index.ts'
import { controllersOfScope, scopeCommand } from './systemd-scope.ts'

const ROOT = '/sys/fs/cgroup'
/** The controllers that pods' requests and limits need. */
const NEEDED = ['cpu', 'memory', 'pids']
const NEEDS_ROOT = `they need root, or cgroup v2 and a systemd user session with ${NEEDED.join(', ')}`

/** One mounted hierarchy of cgroups. */
export interface CgroupHierarchy {
  readonly mountPoint: string
  /** The mount options of a v1 hierarchy; undefined for v2. */
  readonly v1Options: string | undefined
  /** The folder of this process's cgroup. */
  readonly own: string
}

/** Where the machines' cgroups go. */
export interface MachineCgroupLayout {
  readonly hierarchies: readonly CgroupHierarchy[]
  /** The LAN's folder in each hierarchy. Empty without root, and with scopes. */
  readonly folders: readonly string[]
  /** The start of a command line that gives a machine a scope of systemd, if there are scopes. */
  readonly scope?: readonly string[]
  /** Why containers cannot have limits; undefined if they can. */
  readonly obstacle: string | undefined
}

/** The hierarchies below /sys/fs/cgroup, from the texts of /proc/self/{cgroup,mountinfo}. */
export function parseHierarchies(cgroups: string, mountinfo: string): readonly CgroupHierarchy[] {
  const memberships = [...cgroups.matchAll(/^\d+:([^:]*):(.*)$/gm)]
  const mounts = mountinfo.matchAll(
    /^\S+ \S+ \S+ (\S+) (\/sys\/fs\/cgroup\S*) .* - (cgroup2?) \S+ (\S+)$/gm,
  )
  const found = new Map<string, CgroupHierarchy>()
  for (const [, root = '', mountPoint = '', type, options = ''] of mounts) {
    const [, names = '', path] =
      memberships.find(([, names = '']) =>
        type === 'cgroup2' ? names === '' : options.split(',').includes(names.split(',')[0] ?? ''),
      ) ?? []
    if (path?.startsWith(root) !== true) continue
    const v1Options = names.startsWith('name=') ? `none,${names}` : names || undefined
    const own = join(mountPoint, path.slice(root.length)).replace(/\/$/, '')
    found.set(mountPoint, { mountPoint, v1Options, own })
  }
  return [...found.values()]
}

/** Chooses where the machines' cgroups go. systemd owns a v2 hierarchy, so it is asked first. */
export async function planCgroups(uid: number): Promise<MachineCgroupLayout> {
  const hierarchies = parseHierarchies(
    await readFile('/proc/self/cgroup', 'utf8'),
    await readFile('/proc/self/mountinfo', 'utf8'),
  )
  const unified = hierarchies.find((each) => each.mountPoint === ROOT && !each.v1Options)
  const scope = scopeCommand(uid, process.env['XDG_RUNTIME_DIR'])
  if (unified && hasNeeded(await controllersOfScope(scope))) {
    return { hierarchies, folders: [], scope, obstacle: undefined }
  }
  if (uid !== 0) return { hierarchies, folders: [], obstacle: NEEDS_ROOT }
  const name = `keelson-${process.pid}-${process.hrtime.bigint().toString(36)}`
  const delegating = unified && (await delegatingAncestor(unified.own, ROOT))
  const parents = delegating === undefined ? hierarchies.map(({ own }) => own) : [delegating]
  const mounted = hierarchies.flatMap(({ v1Options }) => v1Options?.split(',') ?? [])
  const hasAll = delegating !== undefined || hasNeeded(mounted)
  const obstacle = hasAll
    ? undefined
    : `the cgroup controllers ${NEEDED.join(', ')} are not delegated`
  return { hierarchies, folders: parents.map((parent) => join(parent, name)), obstacle }
}

/**
 * The nearest v2 cgroup that passes the needed controllers to its children. A cgroup with
 * processes cannot do so, and the host's own settings are not changed.
 */
export async function delegatingAncestor(own: string, root: string): Promise<string | undefined> {
  for (let dir = own; dir.startsWith(root); dir = dirname(dir)) {
    const enabled = await wordsOf(join(dir, 'cgroup.subtree_control'))
    if (hasNeeded(enabled)) return dir
  }
  return undefined
}

/** The folder of a process's v2 cgroup. */
export async function cgroupOf(pid: number): Promise<string> {
  const [, path] = /^0::(.*)$/m.exec(await readFile(`/proc/${pid}/cgroup`, 'utf8')) ?? []
  if (path === undefined) throw new Error(`process ${pid} is in no v2 cgroup`)
  return join(ROOT, path)
}

/**
 * The start of a command line that joins the v2 cgroup of a machine's first process. From outside
 * the machine's cgroup namespace, runc could move no container into its cgroup.
 */
export async function joinCommand(
  { hierarchies, obstacle }: MachineCgroupLayout,
  pid: number,
): Promise<readonly string[]> {
  if (obstacle !== undefined || hierarchies.every(({ mountPoint }) => mountPoint !== ROOT))
    return []
  // A user other than root may be refused, and runs no service this way.
  return ['sh', '-c', '{ echo $$ >"$0/cgroup.procs"; } 2>/dev/null; exec "$@"', await cgroupOf(pid)]
}

/** Creates a cgroup that processes can join. */
export async function makeCgroup(dir: string): Promise<void> {
  await mkdir(dir, { recursive: true })
  // A v1 cpuset starts with no CPUs, and refuses processes.
  if (!existsSync(join(dir, 'tasks')) || !existsSync(join(dir, 'cpuset.cpus'))) return
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    await writeFile(join(dir, file), await readFile(join(dirname(dir), file)))
  }
}

/** Passes a v2 cgroup's controllers to its children. Its processes move to a leaf first. */
export async function delegateControllers(dir: string): Promise<void> {
  const controllers = await wordsOf(join(dir, 'cgroup.controllers'))
  if (!hasNeeded(controllers)) return
  for (const pid of await wordsOf(join(dir, 'cgroup.procs'))) {
    await makeCgroup(join(dir, 'init'))
    await writeFile(join(dir, 'init', 'cgroup.procs'), pid)
  }
  const enable = controllers.map((each) => `+${each}`).join(' ')
  await writeFile(join(dir, 'cgroup.subtree_control'), enable)
}

/** Shell text that thaws cgroup trees. Under v1 even SIGKILL does not end a frozen process. */
export function thawScript(folders: readonly string[]): string {
  return `for dir in ${quote(...folders)}; do
  [ -f "$dir/freezer.state" ] || continue
  find "$dir" -name freezer.state -exec sh -c 'echo THAWED | tee "$@"' sh {} + >/dev/null 2>&1 || :
done`
}

/** Shell text that removes cgroup trees. It waits up to ten seconds for dying processes. */
export function removalScript(folders: readonly string[]): string {
  return `${thawScript(folders)}
tries=100
for dir in ${quote(...folders)}; do
  while [ -d "$dir" ] && ! find "$dir" -depth -type d -exec rmdir {} + 2>/dev/null; do
    [ $((tries -= 1)) -gt 0 ] || break
    sleep 0.1
  done
done`
}

/** Shell text that mounts the hierarchies in a new cgroup namespace, where the host has them. */
export function mountScript(hierarchies: readonly CgroupHierarchy[]): string {
  const lines = hierarchies.flatMap(({ mountPoint, v1Options }) => {
    const type = v1Options === undefined ? 'cgroup2' : `cgroup -o ${v1Options}`
    const mount = `mount -t ${type} -o X-mount.mkdir cgroup ${quote(mountPoint)}`
    // Controllers that share a hierarchy, such as cpu and cpuacct, are found through links.
    const names = v1Options?.startsWith('none,') === false ? v1Options.split(',') : []
    const links = names.map((each) => join(ROOT, each)).filter((link) => link !== mountPoint)
    return [mount, ...links.map((link) => `ln -s ${quote(mountPoint, link)}`)]
  })
  const isUnified = hierarchies.some(({ mountPoint }) => mountPoint === ROOT)
  return [...(isUnified ? [] : [`mount -t tmpfs -o mode=755 tmpfs ${ROOT}`]), ...lines].join('\n')
}

function hasNeeded(controllers: readonly string[]): boolean {
  return NEEDED.every((each) => controllers.includes(each))
}

async function wordsOf(file: string): Promise<readonly string[]> {
  return (await readFile(file, 'utf8').catch(() => '')).split(/\s+/).filter(Boolean)
}
