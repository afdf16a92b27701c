import { familyOf } from '../../../base/net/addresses.ts'
import type { PodStatus } from '../../api/generated/core.ts'

/** A pod's addresses in the kubelet's order: the family of the node's first address leads. */
export function inNodeOrder(ips: readonly string[], hostIps: readonly string[]): readonly string[] {
  const primary = familyOf(hostIps[0] ?? '')
  return ips.toSorted((a, b) => Number(familyOf(b) === primary) - Number(familyOf(a) === primary))
}

/** The fields of a pod's status that name its addresses and those of its node. */
export function addressFields(
  podIps: readonly string[],
  hostIps: readonly string[],
): Pick<PodStatus, 'hostIP' | 'hostIPs' | 'podIP' | 'podIPs'> {
  return {
    hostIP: hostIps[0],
    hostIPs: hostIps.map((ip) => ({ ip })),
    podIP: podIps[0],
    podIPs: podIps.length === 0 ? undefined : podIps.map((ip) => ({ ip })),
  }
}
