import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf, nameOf } from '../../api/metadata.ts'
import { parseAddress } from '../../api/addresses.ts'
import { isObject, objectsOf, partOf, textIn, textOf } from '../../api/json.ts'

/**
 * What a service has that no other may have: an address, or a port of all nodes. For each there is
 * an object that is called after it, so that of two who want it one makes that object, and has it.
 */
export interface Claim {
  /** `ipaddresses/10.0.0.1`. */
  readonly path: string
  /** Where the API has such objects. */
  readonly url: string
  readonly name: string
  readonly object: JsonObject
}

/** Of the objects that are made here; others may make more. */
export const MANAGED = {
  addresses: { 'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io' },
  ports: { 'app.kubernetes.io/managed-by': 'keelson-node-ports' },
} as const

export const ADDRESSES_URL = '/apis/networking.k8s.io/v1/ipaddresses'
export const PORTS_URL = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'

/** As Kubernetes' own server claims it. */
export function addressClaim(address: string, service: JsonObject): Claim {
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
  return { path: `ipaddresses/${address}`, url: ADDRESSES_URL, name: address, object }
}

/**
 * Kubernetes has one object for all ports, which all who make services would have to write by
 * turns. It makes that anew at each start, from the services.
 */
export function portClaim(port: number, service: JsonObject): Claim {
  const name = `node-port-${port}`
  const object = {
    kind: 'Lease',
    apiVersion: 'coordination.k8s.io/v1',
    metadata: { name, namespace: 'kube-system', labels: MANAGED.ports },
    spec: { holderIdentity: keyOf(service) },
  }
  return { path: `leases/kube-system/${name}`, url: PORTS_URL, name, object }
}

/** All that a service has. */
export function claimsOf(service: JsonObject): readonly Claim[] {
  return [
    ...addressesOf(service).map((address) => addressClaim(address, service)),
    ...[...nodePortsOf(service)].map((port) => portClaim(port, service)),
  ]
}

/** Of what service a claim is, as `keyOf` names it. */
export function holderOf({ spec }: JsonObject): string {
  if (!isObject(spec)) return ''
  const { resource, namespace, name } = partOf(spec, 'parentRef')
  return resource === 'services'
    ? `${textOf(namespace)}/${textOf(name)}`
    : textIn(spec, 'holderIdentity')
}

export function keyOf(service: JsonObject): string {
  return `${textIn(metadataOf(service), 'namespace')}/${nameOf(service)}`
}

/** `None` is an answer too, but no address. */
export function addressesOf({ spec }: JsonObject): readonly string[] {
  const { clusterIPs } = isObject(spec) ? spec : {}
  const all = Array.isArray(clusterIPs) ? (clusterIPs as readonly string[]) : []
  return all.filter((address) => address !== 'None' && address !== '')
}

/** Two protocols may share one. */
export function nodePortsOf({ spec }: JsonObject): ReadonlySet<number> {
  const { ports, healthCheckNodePort } = isObject(spec) ? spec : {}
  const all = [...objectsOf(ports).map(({ nodePort }) => nodePort), healthCheckNodePort]
  return new Set(all.map((port) => Number(port ?? 0)).filter((port) => port > 0))
}
