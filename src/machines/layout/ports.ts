// The ports of a machine.
import { TUNNELS } from '../../kube/network/pod-network/backends.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import { PORTS, type MachineRecord } from './machine.ts'

/** Those that Keelson may need, which no load balancer gets. */
export function ownPorts({ port }: NodeSettings): string[] {
  const udp = [TUNNELS.vxlan.port, TUNNELS.wireguard.port]
  return [
    ...[...Object.values(PORTS), port].map((number) => `${number}/TCP`),
    ...udp.map((number) => `${number}/UDP`),
  ]
}

/** What a new member opens to its network, for its operator. */
export function describePorts({ ip, flags }: MachineRecord): string {
  const { vxlan, wireguard } = TUNNELS
  const tunnels: Partial<Record<NodeSettings['podNetwork'], string>> = {
    auto: `UDP ${vxlan.port} or ${wireguard.port}, once another node needs a tunnel`,
    vxlan: `UDP ${vxlan.port} for VXLAN`,
    wireguard: `UDP ${wireguard.port} for WireGuard`,
  }
  const lines = [
    `TCP ${PORTS.api} (API), ${PORTS.client} and ${PORTS.peer} (store) and ${flags.port} (agent) at ${ip}`,
    tunnels[flags.podNetwork],
    flags.nodeLoadBalancers &&
      'the ports of each load balancer at that address, such as 80 and 443 for an Ingress',
  ]
  return ['this machine opens these ports:', ...lines.filter(Boolean)].join('\n  ')
}
