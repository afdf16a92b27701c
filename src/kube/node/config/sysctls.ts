import type { PodSpec } from '../../api/generated/core.ts'
import { dottedSysctl } from '../../api/objects/pods.ts'

/** The sysctls that belong to a namespace of the pod, and whose values cannot harm other pods. */
const SAFE = new Set([
  'kernel.shm_rmid_forced',
  'net.ipv4.ip_local_port_range',
  'net.ipv4.ip_local_reserved_ports',
  'net.ipv4.ip_unprivileged_port_start',
  'net.ipv4.ping_group_range',
  'net.ipv4.tcp_fin_timeout',
  'net.ipv4.tcp_keepalive_intvl',
  'net.ipv4.tcp_keepalive_probes',
  'net.ipv4.tcp_keepalive_time',
  'net.ipv4.tcp_notsent_lowat',
  'net.ipv4.tcp_rmem',
  'net.ipv4.tcp_slow_start_after_idle',
  'net.ipv4.tcp_syncookies',
  'net.ipv4.tcp_wmem',
])
/** The names and patterns that stay within a pod's network or IPC namespace. */
const NAMESPACED = /^(kernel\.sem|(kernel\.(shm|msg)|fs\.mqueue\.|net\.)[\w./-]*\*?)$/

/** A pod's sysctls, by their dotted names. */
export function sysctlsOf({ securityContext }: PodSpec): Record<string, string> {
  const { sysctls = [] } = securityContext
  return Object.fromEntries(sysctls.map(({ name, value }) => [dottedSysctl(name), value]))
}

/** Reads a name of `--allowed-unsafe-sysctls`, which may end in `*`. Throws if it is the host's. */
export function parseAllowedSysctl(text: string): string {
  const pattern = dottedSysctl(text)
  if (NAMESPACED.test(pattern)) return pattern
  const known = 'kernel.shm*, kernel.msg*, kernel.sem, fs.mqueue.* and net.*'
  throw new Error(`"${text}" is not in a namespace of the pod; only ${known} are`)
}

/** Why a node refuses the pod's sysctls, in the kubelet's words. Undefined if all are allowed. */
export function sysctlRefusal(spec: PodSpec, allowed: readonly string[] = []): string | undefined {
  for (const name of Object.keys(sysctlsOf(spec))) {
    const matches = (one: string): boolean =>
      one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : name === one
    if (!SAFE.has(name) && !allowed.some(matches)) {
      return `forbidden sysctl: "${name}" not allowlisted`
    }
    const namespace = name.startsWith('net.') ? 'net' : 'ipc'
    if (namespace === 'net' ? spec.hostNetwork : spec.hostIPC) {
      return `forbidden sysctl: "${name}" not allowed with host ${namespace} enabled`
    }
  }
  return undefined
}
