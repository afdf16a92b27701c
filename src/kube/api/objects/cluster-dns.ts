// The objects by which programs and users reach the DNS that each node serves.
import { addressText, boundsOf, parseNetwork } from '../../../base/net/addresses.ts'
import type { Service } from '../generated/core.ts'
import type { ObjectLabels } from './selectors.ts'

/** The Service that leads to the DNS, and the ConfigMap with its settings. */
export const KUBE_DNS = { namespace: 'kube-system', name: 'kube-dns' } as const

/** The ConfigMap in which users of k3s add to the configuration of CoreDNS. */
export const COREDNS_CUSTOM = { namespace: 'kube-system', name: 'coredns-custom' } as const

/** Whether a Service leads to each client's own node. One with a selector is another server's. */
export function isNodeDns({ metadata: { namespace, name }, spec }: Service): boolean {
  return namespace === KUBE_DNS.namespace && name === KUBE_DNS.name && spec.selector === undefined
}

/** A Node's annotation: the IP family in which its pods' gateway answers queries, or `none`. */
export const GATEWAY_DNS = 'keelson.io/gateway-dns'

/** The labels of the Service's endpoints that name those gateways. Mirrored slices inherit them. */
export const GATEWAY_ENDPOINTS: ObjectLabels = {
  'endpoints.kubernetes.io/managed-by': 'keelson-dns',
}

/** The gateway of the pods in a node's range, which is its first address. */
export function gatewayIn(podCidr: string): string | undefined {
  const network = parseNetwork(podCidr)
  return (
    network && addressText({ family: network.address.family, value: boundsOf(network)[0] + 1n })
  )
}
