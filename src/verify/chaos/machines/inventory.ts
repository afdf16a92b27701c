// What pods leave on a machine if nobody cleans up.
import { OWN_SOCKET } from '../../../machines/containerd/own-containerd.ts'
import { DISK, type ChaosHost } from './chaos-host.ts'

/** Shell commands that list one kind of thing, a line each. */
const LISTS = {
  container: `ctr --address ${OWN_SOCKET} --namespace k8s.io containers list --quiet`,
  link: "ip -oneline link show type veth | cut -d' ' -f2 | grep -v ^eth0",
  'network namespace': 'ls /run/netns',
  mount: `cut -d' ' -f5 /proc/self/mountinfo | grep -E '^(${DISK}/.*/|/run/keelson/containerd/)' |
    grep -v /pool$`,
  folder: `ls -d ${DISK}/pods/* ${DISK}/plugins/*/*/* ${DISK}/plugins/*/pool/*/* /var/log/pods/* \\
    /var/log/containers/* | grep -v '/pool/[a-z]*$'`,
  'reserved address': "find /var/lib/cni/networks -name '10.*'",
  cgroup: "find /sys/fs/cgroup -type d -name '*pod*-*' -printf '%f\\n' | sort -u",
  // The table of the policies gets a new number at each change.
  'line of nft': "nft --stateless list ruleset | sed 's/policies-[0-9]* /policies /'",
}

/** One line for each thing that pods and Services make a machine hold, and for each process. */
export async function inventoryOf(host: ChaosHost): Promise<readonly string[]> {
  const processes = (await host.processes()).filter(({ line, program }) => line && !program)
  const script = Object.entries(LISTS)
    .map(([kind, list]) => `{ ${list}; } 2>/dev/null | sed -n 's/^\\s*\\(.\\)/${kind} \\1/p'`)
    .join('\n')
  const things = (await host.shell(script)).split('\n')
  return [...things, ...processes.map(({ line }) => `process ${line}`)]
}
