// The addresses and ports at which a machine may serve Services and pods. Pure.
import type { NetworkInterfaceInfo } from 'node:os'
import type { Pod, Service } from '../../kube/api/generated/core.ts'
import { keyOf } from '../../kube/api/objects/resource.ts'

/** The links of the old pod network and of kube-proxy, whose addresses go with them. */
export const CLUSTER_LINK: RegExp = /^(cni0|flannel[.-].*|kube-ipvs0)$/

/** An address of a Service, to which this machine can open a TCP connection. */
export interface ServiceListener {
  readonly service: string
  /** Of the Service. `port` differs from it for a node port. */
  readonly servicePort: number
  readonly host: string
  readonly port: number
}

/** A `hostPort` of a pod, at one of the machine's addresses. */
export interface HostPortListener {
  readonly workload: string
  readonly host: string
  readonly port: number
}

/** The addresses that a machine keeps in a takeover, such as a public one, a VPN's and loopback. */
export function lastingAddresses(
  interfaces: NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'address' | 'scopeid'>[]>,
): readonly string[] {
  return Object.entries(interfaces)
    .filter(([link]) => !CLUSTER_LINK.test(link))
    .flatMap(([, all = []]) => all)
    .filter(({ address, scopeid }) => !scopeid && !address.startsWith('169.254.'))
    .map(({ address }) => address)
}

/** Where a Service may answer. `addresses` are those of the machine. */
export function listenersOf(
  { metadata, spec, status }: Service,
  addresses: readonly string[],
): readonly ServiceListener[] {
  const service = keyOf(metadata)
  const balancers = (status.loadBalancer.ingress ?? []).flatMap((one) => one.ip ?? [])
  // k3s serves a load balancer at every address, although its status names only one.
  const atMachine = spec.type === 'LoadBalancer' ? addresses : []
  const all = [...(spec.clusterIPs ?? []), ...(spec.externalIPs ?? []), ...balancers, ...atMachine]
  const hosts = [...new Set(all)].filter((host) => host !== 'None')
  return (spec.ports ?? [])
    .filter(({ protocol }) => protocol === 'TCP')
    .flatMap(({ port: servicePort, nodePort }) => [
      ...hosts.map((host) => ({ service, servicePort, host, port: servicePort })),
      ...(nodePort
        ? addresses.map((host) => ({ service, servicePort, host, port: nodePort }))
        : []),
    ])
}

/** The TCP ports of its machine that a pod asks for. */
export function hostPortsOf({ spec }: Pod): readonly number[] {
  return spec.containers
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ hostPort, protocol }) => (hostPort && protocol === 'TCP' ? hostPort : []))
}
