import { isLoopback } from '../../../base/net/addresses.ts'
import type { Pod } from '../../api/generated/core.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'

/** The settings of a `resolv.conf`. */
export interface ResolvConf {
  readonly servers: string[]
  readonly searches: string[]
  readonly options: string[]
}

/** What the resolvers of a node's pods are derived from. */
export interface NodeDnsConfig {
  /** The address of the cluster's DNS server, if there is one. */
  readonly clusterDns: string | undefined
  readonly clusterDomain: string
  readonly nodeResolver: ResolvConf
  /** The servers that a resolver on the node's loopback forwards to, as far as they are known. */
  readonly upstreamServers?: readonly string[] | undefined
}

/** Where systemd-resolved and NetworkManager list the servers behind their stubs. */
export const UPSTREAM_FILES: readonly string[] = [
  '/run/systemd/resolve/resolv.conf',
  '/run/NetworkManager/no-stub-resolv.conf',
]

/** The limits of the C libraries' resolvers. */
const SERVERS_MAX = 3
const SEARCHES_MAX = 32
const SEARCH_CHARS_MAX = 253
const SEARCH_LINE_CHARS_MAX = 2048

/** Parses a `resolv.conf`. The last `search` line counts, and the last value of each option. */
export function parseResolvConf(text: string): ResolvConf {
  const lines = text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  )
  const valuesOf = (keyword: string): string[][] =>
    lines.filter(([first]) => first === keyword).map((words) => words.slice(1))
  const searches = valuesOf('search').at(-1) ?? []
  return {
    servers: valuesOf('nameserver').flatMap((words) => words.slice(0, 1)),
    searches: searches.map((domain) => domain.replace(/\.$/, '')).filter(Boolean),
    options: mergedOptions(valuesOf('options').flat()),
  }
}

/** A pod's resolver by its `dnsPolicy` and `dnsConfig`, and warnings about what was left out. */
export function podResolver(
  pod: Pod,
  dns: NodeDnsConfig,
): { readonly resolver: ResolvConf; readonly events: readonly KubeEventDraft[] } {
  const base = policyResolver(pod, dns)
  const { nameservers = [], searches = [], options = [] } = pod.spec.dnsConfig ?? {}
  const wantedServers = [...new Set([...base.servers, ...nameservers])]
  const wantedSearches = [...new Set([...base.searches, ...searches])]
  const ownOptions = options.map(({ name = '', value }) => (value ? `${name}:${value}` : name))
  const resolver = {
    servers: wantedServers.slice(0, SERVERS_MAX),
    searches: fittingSearches(wantedSearches),
    options: mergedOptions([...base.options, ...ownOptions]),
  }
  const events: KubeEventDraft[] = []
  if (resolver.servers.length < wantedServers.length) {
    const message = `Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: ${resolver.servers.join(' ')}`
    events.push(warning('DNSConfigForming', message))
  }
  if (resolver.searches.length < wantedSearches.length) {
    const message = `Search Line limits were exceeded, some search paths have been omitted, the applied search line is: ${resolver.searches.join(' ')}`
    events.push(warning('DNSConfigForming', message))
  }
  if (wantsClusterDns(pod) && dns.clusterDns === undefined) {
    const message = 'The node has no cluster DNS address. Falling back to "Default" policy.'
    events.push(warning('MissingClusterDNS', message))
  }
  return { resolver, events }
}

function wantsClusterDns({ spec: { dnsPolicy, hostNetwork } }: Pod): boolean {
  return dnsPolicy === 'ClusterFirstWithHostNet' || (dnsPolicy === 'ClusterFirst' && !hostNetwork)
}

/** A pod cannot reach its node's loopback. The cluster's DNS can, and so is the last resort. */
function reachableServers({
  nodeResolver: { servers },
  upstreamServers = [],
  clusterDns,
}: NodeDnsConfig): string[] {
  if (!servers.some(isLoopback)) return servers
  const choices = [servers, upstreamServers, clusterDns === undefined ? [] : [clusterDns]]
  const reachable = choices.map((choice) => choice.filter((server) => !isLoopback(server)))
  return reachable.find(({ length }) => length > 0) ?? servers
}

function policyResolver(pod: Pod, dns: NodeDnsConfig): ResolvConf {
  const { clusterDns, clusterDomain, nodeResolver } = dns
  if (pod.spec.dnsPolicy === 'None') return { servers: [], searches: [], options: [] }
  if (!wantsClusterDns(pod) || clusterDns === undefined) {
    return pod.spec.hostNetwork ? nodeResolver : { ...nodeResolver, servers: reachableServers(dns) }
  }
  const services = `svc.${clusterDomain}`
  const own = [`${pod.metadata.namespace}.${services}`, services, clusterDomain]
  return {
    servers: [clusterDns],
    searches: [...own, ...nodeResolver.searches],
    options: ['ndots:5'],
  }
}

function fittingSearches(wanted: readonly string[]): string[] {
  const kept = wanted.slice(0, SEARCHES_MAX).filter(({ length }) => length <= SEARCH_CHARS_MAX)
  while (kept.join(' ').length > SEARCH_LINE_CHARS_MAX) kept.pop()
  return kept
}

function mergedOptions(options: readonly string[]): string[] {
  return [...new Map(options.map((option) => [option.split(':', 1)[0], option])).values()]
}
