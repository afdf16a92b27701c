import { hostAndPort, KeelsonError } from '../../base/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'

/** What is asked of DNS. */
export interface NameLookup {
  resolveSrv(name: string): Promise<readonly { readonly name: string; readonly port: number }[]>
  /** All addresses of a host. */
  addresses(host: string): Promise<readonly string[]>
}

/** Whom to look for, and who asks. */
export interface SrvQuestion {
  /** `--discovery-srv` and `--discovery-srv-name`. */
  readonly domain: string
  readonly suffix: string
  readonly name: string
  readonly advertised: readonly string[]
}

/** DNS does not name a cluster that this member belongs to. */
export class SrvError extends KeelsonError<'noRecords' | 'notNamed'> {}

/** Etcd's names of the two services, by the scheme of the URLs that they stand for. */
const SERVICES = { https: 'etcd-server-ssl', http: 'etcd-server' } as const

/** What DNS names. */
export interface SrvAnswer {
  /** As `--initial-cluster` has it. */
  readonly cluster: string
  /** This member's URLs there. */
  readonly own: readonly string[]
}

/**
 * The founding members that DNS names. This member is known by the
 * address that it advertises; the others are called by numbers until they tell their names.
 */
export async function srvCluster(question: SrvQuestion, dns: NameLookup): Promise<SrvAnswer> {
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
    throw new SrvError('noRecords', `DNS has no SRV records of members for ${domain}`, { cause })
  }
  const isOwn = await Promise.all(
    urls.map(async (url) => (await placesOf(url, dns)).some((place) => own.has(place))),
  )
  if (!isOwn.includes(true)) {
    const text = `the SRV records of ${domain} name ${urls.join(', ')}, but not this member`
    throw new SrvError('notNamed', `${text}: it advertises ${advertised.join(', ')}`)
  }
  return {
    cluster: urls.map((url, at) => `${isOwn[at] === true ? name : at}=${url}`).join(','),
    own: urls.filter((_, at) => isOwn[at]),
  }
}

/** Scheme, addresses and port: what two URLs of one place have in common. */
async function placesOf(url: string, dns: NameLookup): Promise<readonly string[]> {
  const endpoint = parseEndpoint(url)
  if (endpoint.type === 'unix') return [url]
  const addresses = await dns.addresses(endpoint.host).catch(() => [])
  return addresses.map((address) => `${endpoint.secure} ${hostAndPort(address, endpoint.port)}`)
}
