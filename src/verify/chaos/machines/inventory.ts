// What pods leave on a machine if nobody cleans up.
import { OWN_SOCKET } from '../../../machines/containerd/own-containerd.ts'
import { DISK, type ChaosHost } from './chaos-host.ts'

/** A shell command that prints one thing on each line, and which of its lines count. */
type Listing = readonly [command: string, counts?: (line: string) => string | undefined]

/** Prints the paths that exist. A folder of these may not have been made yet. */
const existing = (patterns: string): string =>
  `for path in ${patterns}; do if [ -e "$path" ] || [ -L "$path" ]; then echo "$path"; fi; done`

const POD_MOUNT = new RegExp(`^(${RegExp.escape(DISK)}/.*/|/run/keelson/containerd/)`)

/** None is a pipeline, whose status would hide the failure of its first command. */
const LISTINGS: Readonly<Record<string, Listing>> = {
  container: [`ctr --address ${OWN_SOCKET} --namespace k8s.io containers list --quiet`],
  link: ['ip -oneline link show type veth', (line) => /^\d+: (?!eth0)(\S+)/.exec(line)?.[1]],
  'network namespace': [existing('/run/netns/*')],
  mount: [
    "cut -d' ' -f5 /proc/self/mountinfo",
    (path) => (POD_MOUNT.test(path) && !path.endsWith('/pool') ? path : undefined),
  ],
  folder: [
    existing(
      `${DISK}/pods/* ${DISK}/plugins/*/*/* ${DISK}/plugins/*/pool/*/* ` +
        '/var/log/pods/* /var/log/containers/*',
    ),
    (path) => (/\/pool\/[a-z]*$/.test(path) ? undefined : path),
  ],
  'reserved address': [existing('/var/lib/cni/networks/*/10.*')],
  cgroup: ["find /sys/fs/cgroup -ignore_readdir_race -type d -name '*pod*-*' -printf '%f\\n'"],
  // The table of the policies gets a new number at each change.
  'line of nft': [
    'nft --stateless list ruleset',
    (line) => line.replace(/policies-\d* /, 'policies '),
  ],
}

/**
 * One line for each thing that pods and Services make a machine hold, and for each process.
 * Rejects if a command fails, since its silence would look like a machine that has leaked nothing.
 */
export async function inventoryOf(
  host: Pick<ChaosHost, 'processes' | 'shell'>,
): Promise<readonly string[]> {
  const processes = (await host.processes()).filter(({ line, program }) => line && !program)
  const things = processes.map(({ line }) => `process ${line}`)
  for (const [kind, [command, counts = (line: string) => line]] of Object.entries(LISTINGS)) {
    const lines = (await host.shell(command)).split('\n').map((line) => counts(line.trim()))
    // Each hierarchy of cgroups v1 has the same names.
    for (const line of kind === 'cgroup' ? new Set(lines) : lines) {
      if (line) things.push(`${kind} ${line}`)
    }
  }
  return things
}
