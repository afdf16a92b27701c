import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf, nameOf } from '../../api/metadata.ts'
import { parseAddress } from '../../../base/net/addresses.ts'
import { isObject, objectsOf, partOf, textIn, textOf } from '../../api/json.ts'

/**
 * The reservation of a cluster IP or a node port. It is an object named after the value, so only
 * one of two concurrent creates succeeds.
 */
export interface IpOrNodePortReservation {
  /** The storage path, such as `ipaddresses/10.0.0.1`. */
  readonly path: string
  readonly namespace?: string
  readonly name: string
  readonly object: JsonObject
}

/** Labels that tell the server's claims from other IPAddresses and Leases. */
export const MANAGED = {
  addresses: { 'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io' },
  ports: { 'app.kubernetes.io/managed-by': 'keelson-node-ports' },
} as const

/** The namespace of the Leases that claim node ports. */
export const PORTS_NAMESPACE = 'kube-system'

/** Claims an IP with an IPAddress object, as kube-apiserver does. */
export function addressClaim(address: string, service: JsonObject): IpOrNodePortReservation {
  const { name = '', namespace = '' } = metadataOf(service)
  const family = parseAddress(address)?.family ?? ''
  const labels = { 'ipaddress.kubernetes.io/ip-family': family, ...MANAGED.addresses }
  const parentRef = { resource: 'services', namespace, name }
  const object = {
    kind: 'IPAddress',
    apiVersion: 'networking.k8s.io/v1',
    metadata: { name: address, labels },
    spec: { parentRef },
  }
  return { path: `ipaddresses/${address}`, name: address, object }
}

/**
 * Claims a node port with a Lease. kube-apiserver keeps all ports in one object, on which all
 * Service writes would contend. It rebuilds that object from the Services at each start.
 */
export function portClaim(port: number, service: JsonObject): IpOrNodePortReservation {
  const name = `node-port-${port}`
  const object = {
    kind: 'Lease',
    apiVersion: 'coordination.k8s.io/v1',
    metadata: { name, namespace: PORTS_NAMESPACE, labels: MANAGED.ports },
    spec: { holderIdentity: keyOf(service) },
  }
  return { path: `leases/${PORTS_NAMESPACE}/${name}`, namespace: PORTS_NAMESPACE, name, object }
}

/** The claims for all IPs and node ports of a Service. */
export function claimsOf(service: JsonObject): readonly IpOrNodePortReservation[] {
  return [
    ...addressesOf(service).map((address) => addressClaim(address, service)),
    ...[...nodePortsOf(service)].map((port) => portClaim(port, service)),
  ]
}

/** The Service that holds a claim, as `namespace/name`. */
export function holderOf({ spec }: JsonObject): string {
  if (!isObject(spec)) return ''
  const { resource, namespace, name } = partOf(spec, 'parentRef')
  return resource === 'services'
    ? `${textOf(namespace)}/${textOf(name)}`
    : textIn(spec, 'holderIdentity')
}

function keyOf(service: JsonObject): string {
  return `${textIn(metadataOf(service), 'namespace')}/${nameOf(service)}`
}

/** The cluster IPs of a Service, without `None`. */
export function addressesOf({ spec }: JsonObject): readonly string[] {
  const { clusterIPs } = isObject(spec) ? spec : {}
  const all = Array.isArray(clusterIPs) ? (clusterIPs as readonly string[]) : []
  return all.filter((address) => address !== 'None' && address !== '')
}

/** The distinct node ports of a Service; two protocols may share one. */
export function nodePortsOf({ spec }: JsonObject): ReadonlySet<number> {
  const { ports, healthCheckNodePort } = isObject(spec) ? spec : {}
  const all = [...objectsOf(ports).map(({ nodePort }) => nodePort), healthCheckNodePort]
  return new Set(all.map((port) => Number(port ?? 0)).filter((port) => port > 0))
}
