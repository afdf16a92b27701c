// Load balancers without a pool, which share the nodes' own addresses by port. Pure.
import { parseAddress } from '../../../base/net/addresses.ts'
import type { Node, Service } from '../../api/generated/core.ts'
import { AT_NODES, isAtNodes, portName, servedPortsOf } from '../../api/objects/cloud.ts'
import { isReady } from '../../api/objects/pods.ts'
import type { LoadBalancerState } from './provider.ts'

/**
 * Grants each port to one Service; they come oldest first, and a holder goes before a newcomer. A
 * Service shows the addresses of the nodes that say that they serve it.
 */
export function shareNodes(
  services: readonly Service[],
  nodes: readonly Node[],
): Map<Service, LoadBalancerState> {
  const taken = new Set<string>()
  const decide = (service: Service): LoadBalancerState => {
    const ports = (service.spec.ports ?? []).map(portName)
    const clash = ports.find((port) => taken.has(port))
    if (clash !== undefined) {
      const message = `another load balancer already uses the port ${clash} at the nodes' addresses`
      return { address: undefined, problem: AT_NODES.refused, message }
    }
    for (const port of ports) taken.add(port)
    const serving = nodes.filter(
      (node) => isReady(node) && servedPortsOf(node)?.some((port) => ports.includes(port)),
    )
    const shared = [...new Set(serving.flatMap((node) => addressesOf(node, service)))].toSorted()
    if (shared.length > 0) {
      return { address: undefined, shared, message: "the load balancer uses the nodes' addresses" }
    }
    return {
      address: undefined,
      // The last addresses stay, or DNS records would go with them.
      shared: service.status.loadBalancer.ingress?.flatMap(({ ip }) => ip ?? []),
      problem: AT_NODES.waiting,
      message:
        "no node with an endpoint serves the load balancer's ports yet; " +
        'check whether a program on the host uses them',
    }
  }
  const inTurn = services.toSorted((a, b) => Number(holdsPorts(b)) - Number(holdsPorts(a)))
  return new Map(inTurn.map((service) => [service, decide(service)]))
}

/** A Service that has just added a port is a newcomer again. */
function holdsPorts(service: Service): boolean {
  const granted = service.status.loadBalancer.ingress?.[0]?.ports?.map(portName) ?? []
  const wanted = (service.spec.ports ?? []).map(portName)
  return isAtNodes(service) && wanted.every((port) => granted.includes(port))
}

function addressesOf({ status: { addresses = [] } }: Node, { spec }: Service): string[] {
  const ranked = ['ExternalIP', 'InternalIP'].flatMap((wanted) =>
    addresses.flatMap(({ type, address }) => (type === wanted ? address : [])),
  )
  return (spec.ipFamilies ?? ['IPv4']).flatMap(
    (family) => ranked.find((address) => parseAddress(address)?.family === family) ?? [],
  )
}
