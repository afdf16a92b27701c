import { hostAndPort, KeelsonError } from '../../base/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'

/** The DNS lookups that discovery needs. */
export interface SrvResolver {
  resolveSrv(name: string): Promise<readonly { readonly name: string; readonly port: number }[]>
  /** All addresses of a host. */
  addresses(host: string): Promise<readonly string[]>
}

/** The domain to search, and this member's name and peer URLs. */
export interface SrvDiscoveryQuery {
  /** `--discovery-srv` and `--discovery-srv-name`. */
  readonly domain: string
  readonly suffix: string
  readonly name: string
  readonly advertised: readonly string[]
}

/** The SRV records are missing or do not include this member. */
export class SrvError extends KeelsonError<'noRecords' | 'notNamed'> {}

/** etcd's SRV service name for each URL scheme. */
const SERVICES = { https: 'etcd-server-ssl', http: 'etcd-server' } as const

/** The cluster that the SRV records describe. */
export interface SrvDiscoveryResult {
  /** In the format of `--initial-cluster`. */
  readonly cluster: string
  /** This member's URLs as the records give them. */
  readonly own: readonly string[]
}

/**
 * Finds the founding members in SRV records. This member is identified by its advertised address.
 * The others get numbers as names until they publish their own.
 */
export async function srvCluster(
  question: SrvDiscoveryQuery,
  dns: SrvResolver,
): Promise<SrvDiscoveryResult> {
  const { domain, suffix, name, advertised } = question
  const own = new Set((await Promise.all(advertised.map((url) => placesOf(url, dns)))).flat())
  const urls: string[] = []
  const failures: unknown[] = []
  for (const [scheme, service] of Object.entries(SERVICES)) {
    const record = `_${service}${suffix === '' ? '' : `-${suffix}`}._tcp.${domain}`
    try {
      for (const { name: target, port } of await dns.resolveSrv(record)) {
        urls.push(`${scheme}://${hostAndPort(target.replace(/\\.$/, ''), port)}`)
      }
    } catch (error) {
      failures.push(error)
    }
  }
  if (urls.length === 0) {
    const [cause] = failures
    throw new SrvError('noRecords', `found no SRV records of members for ${domain}`, { cause })
  }
  const isOwn = await Promise.all(
    urls.map(async (url) => (await placesOf(url, dns)).some((place) => own.has(place))),
  )
  if (!isOwn.includes(true)) {
    const text = `the SRV records of ${domain} list ${urls.join(', ')}, but not this member`
    throw new SrvError('notNamed', `${text}: it advertises ${advertised.join(', ')}`)
  }
  return {
    cluster: urls.map((url, at) => `${isOwn[at] === true ? name : at}=${url}`).join(','),
    own: urls.filter((_, at) => isOwn[at]),
  }
}

/** Resolves a URL to strings of scheme, IP address and port, so that URLs can be compared. */
async function placesOf(url: string, dns: SrvResolver): Promise<readonly string[]> {
  const endpoint = parseEndpoint(url)
  if (endpoint.type === 'unix') return [url]
  const addresses = await dns.addresses(endpoint.host).catch(() => [])
  return addresses.map((address) => `${endpoint.secure} ${hostAndPort(address, endpoint.port)}`)
}
