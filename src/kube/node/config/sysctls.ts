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
  'net.ipv4.tcp_rmem',
  'net.ipv4.tcp_syncookies',
  'net.ipv4.tcp_wmem',
])

/** A pod's sysctls, by their dotted names. */
export function sysctlsOf({ securityContext }: PodSpec): Record<string, string> {
  const { sysctls = [] } = securityContext
  return Object.fromEntries(sysctls.map(({ name, value }) => [dottedSysctl(name), value]))
}

/** Why a node refuses the pod's sysctls, in the kubelet's words. Undefined if all are safe. */
export function sysctlRefusal(spec: PodSpec): string | undefined {
  for (const name of Object.keys(sysctlsOf(spec))) {
    if (!SAFE.has(name)) return `forbidden sysctl: "${name}" not allowlisted`
    const namespace = name.startsWith('net.') ? 'net' : 'ipc'
    if (namespace === 'net' ? spec.hostNetwork : spec.hostIPC) {
      return `forbidden sysctl: "${name}" not allowed with host ${namespace} enabled`
    }
  }
  return undefined
}
