import { familyOf } from '../../../base/net/addresses.ts'
import { Node, Service } from '../../api/generated/core.ts'
import { ServiceCIDR } from '../../api/generated/networking.ts'
import { GATEWAY_DNS, KUBE_DNS } from '../../api/objects/cluster-dns.ts'
import { defaultObject, inUse, type Addon } from '../addon.ts'

const PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
] as const

/** The Service `kube-dns`, which charts name as a resolver. Each node leads it to itself. */
export const dns: Addon = {
  name: 'dns',
  systemRules: `create on endpoints; delete get update on endpoints named ${KUBE_DNS.name}`,
  async objects(client) {
    const ranges = await client.get(ServiceCIDR, { name: 'kubernetes' })
    // Nodes serve DNS over IPv4 wherever pods have it.
    const hasIpv4 = ranges?.spec.cidrs?.some(
      (cidr) => familyOf(cidr.split('/')[0] ?? '') === 'IPv4',
    )
    const metadata = { ...KUBE_DNS, labels: { 'k8s-app': 'kube-dns' } }
    const spec = { ports: PORTS, ipFamilies: hasIpv4 === true ? (['IPv4'] as const) : undefined }
    return [defaultObject(Service, { metadata, spec })]
  },
  usedBy: [inUse(Node, ({ metadata }) => metadata.annotations?.[GATEWAY_DNS] !== undefined)],
  load: async () => [(await import('./endpoints.ts')).dnsEndpoints],
}
