import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { hostOfUrl } from '../../base/index.ts'
import { addressText } from '../../base/net/addresses.ts'
import type { ServiceIpAndPortRanges } from '../apiserver/index.ts'
import type { KubernetesServiceAddresses } from '../controllers/apiserver/bootstrap.ts'

/** The DNS names of the Service `kubernetes`. */
const SERVICE_NAMES = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
]

/** The addresses under which the cluster knows the API server that listens at `url`. */
export function clusterAddresses(
  url: string,
  { networks }: ServiceIpAndPortRanges,
  advertised?: string,
): KubernetesServiceAddresses {
  const { port, protocol } = new URL(url)
  const [first] = networks
  if (first === undefined) throw new Error('the service cluster IP range is empty')
  const defaultPort = protocol === 'https:' ? 443 : 80
  return {
    serviceAddress: addressText({ family: first.family, value: first.first }),
    networks: networks.map(({ text }) => text),
    address: advertised ?? advertisedAddress(hostOfUrl(url)),
    port: port === '' ? defaultPort : Number(port),
  }
}

/** The names and addresses that the serving certificate for `url` always has. */
export function servingHosts(url: string, ranges: ServiceIpAndPortRanges): readonly string[] {
  const host = hostOfUrl(url)
  const { serviceAddress, address = host } = clusterAddresses(url, ranges)
  return [host, '127.0.0.1', 'localhost', serviceAddress, address, ...SERVICE_NAMES]
}

/** A loopback or wildcard host becomes the machine's external IPv4 address; a name has none. */
function advertisedAddress(host: string): string | undefined {
  const isLocal = /^(0\.|127\.|::1?$|localhost$)/.test(host)
  if (!isLocal) return isIPv4(host) || host.includes(':') ? host : undefined
  const all = Object.values(networkInterfaces()).flatMap((found = []) => found)
  return all.find(({ internal, address }) => !internal && isIPv4(address))?.address
}
