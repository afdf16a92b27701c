import type { Node, Service, Taint } from '../generated/core.ts'
import { conditionOf } from './conditions.ts'

/** Keeps pods off a new node until a cloud provider has described it. */
export const UNINITIALIZED_TAINT: Taint = {
  key: 'node.cloudprovider.kubernetes.io/uninitialized',
  value: 'true',
  effect: 'NoSchedule',
}

/** The annotation by which an agent tells the cloud provider which address it serves at. */
export const PROVIDED_NODE_IP = 'alpha.kubernetes.io/provided-node-ip'

/** The ConfigMap with the settings of the built-in cloud provider. */
export const CLOUD_SETTINGS = { namespace: 'kube-system', name: 'keelson-cloud-provider' } as const

/** The condition that the built-in cloud provider sets on its Services. */
export const ADDRESS_ASSIGNED = 'AddressAssigned'

/** The reasons of that condition for a load balancer that shares the nodes' addresses. */
export const AT_NODES = {
  served: 'AtNodes',
  waiting: 'WaitingForNodes',
  refused: 'PortInUse',
} as const

/** The annotation of a Node that offers its addresses. It lists the ports that it serves there. */
export const SERVED_PORTS = 'keelson.io/load-balancer-ports'

/** How the addresses of `keelson up`'s load balancers begin. A host has them without any set-up. */
export const LOOPBACK_BALANCER_PREFIX = '127.240.'

/** The range of those addresses. */
export const LOOPBACK_BALANCER_CIDR: string = `${LOOPBACK_BALANCER_PREFIX}0.0/16`

/** Whether a node still waits for its cloud provider. */
export function isUninitialized({ spec }: Node): boolean {
  return spec.taints?.some(({ key }) => key === UNINITIALIZED_TAINT.key) === true
}

/** Whether a node's agent leaves its addresses to a cloud provider. */
export function wantsProvider(node: Node): boolean {
  return isUninitialized(node) || node.metadata.annotations?.[PROVIDED_NODE_IP] !== undefined
}

/** Whether a Service asks the cloud provider for a load balancer. A class names another program. */
export function wantsBalancer({ spec }: Service): boolean {
  return spec.type === 'LoadBalancer' && spec.loadBalancerClass === undefined
}

/** Whether a load balancer has an address that it does not share with the nodes. */
export function hasOwnAddress({ status }: Service): boolean {
  return status.loadBalancer.ingress?.some(({ ipMode }) => ipMode !== 'Proxy') === true
}

/** Whether the built-in provider has granted a Service its ports at the nodes' addresses. */
export function isAtNodes(service: Service): boolean {
  if (!wantsBalancer(service) || hasOwnAddress(service)) return false
  const reason = conditionOf(service.status.conditions, ADDRESS_ASSIGNED)?.reason
  return reason === AT_NODES.served || reason === AT_NODES.waiting
}

/** A port as kubectl prints it, such as `80/TCP`. */
export function portName({
  port,
  protocol,
}: {
  readonly port: number
  readonly protocol: string
}): string {
  return `${port}/${protocol.toUpperCase()}`
}

/** Undefined for a node that does not offer its addresses. */
export function servedPortsOf({ metadata }: Node): readonly string[] | undefined {
  return metadata.annotations?.[SERVED_PORTS]?.split(',')
}
