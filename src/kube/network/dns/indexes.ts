import { addressText, parseAddress } from '../../../base/net/addresses.ts'
import { Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'

/** An address of a ready endpoint, and the label that names it below its Service. */
export interface DnsEndpointHost {
  readonly ip: string
  readonly label: string
}

/** Services by their cluster addresses. */
export const SERVICES_BY_IP: InformerIndex<Service> = { resource: Service, termsOf: clusterIpsOf }

/** Slices by the key of their Service. */
export const SLICES_BY_SERVICE: InformerIndex<EndpointSlice> = {
  resource: EndpointSlice,
  termsOf: (slice) => [keyOf({ namespace: slice.metadata.namespace, name: serviceNameOf(slice) })],
}

/** Slices by the addresses of their ready endpoints. */
export const SLICES_BY_IP: InformerIndex<EndpointSlice> = {
  resource: EndpointSlice,
  termsOf: (slice) => hostsOf(slice).map(({ ip }) => ip),
}

/** Empty for a headless Service and for an ExternalName. */
export function clusterIpsOf({ spec: { clusterIP = '', clusterIPs } }: Service): string[] {
  return (clusterIPs ?? [clusterIP]).flatMap((text) => canonicalIp(text) ?? [])
}

/** Empty if the slice belongs to no Service. */
export function serviceNameOf({ metadata }: EndpointSlice): string {
  return metadata.labels?.['kubernetes.io/service-name'] ?? ''
}

const hosts = new WeakMap<EndpointSlice, readonly DnsEndpointHost[]>()

/** A slice's ready addresses. With `publishNotReadyAddresses`, its writer calls all ready. */
export function hostsOf(slice: EndpointSlice): readonly DnsEndpointHost[] {
  const found =
    hosts.get(slice) ??
    (slice.endpoints ?? [])
      .filter(({ conditions }) => conditions.ready !== false)
      .flatMap(({ addresses, hostname }) =>
        addresses
          .flatMap((text) => canonicalIp(text) ?? [])
          .map((ip) => ({ ip, label: hostname ?? ip.replace(/[.:]/g, '-') })),
      )
  hosts.set(slice, found)
  return found
}

/** The one text of an address. Undefined if the text is no address. */
export function canonicalIp(text: string): string | undefined {
  const address = parseAddress(text)
  return address && addressText(address)
}
