import type { Answer, Question } from 'dns-packet'
import { hostAndPort, sleep } from '../../../base/index.ts'
import { Service } from '../../api/generated/core.ts'
import { isNodeDns, KUBE_DNS } from '../../api/objects/cluster-dns.ts'
import {
  customDnsOf,
  isInZones,
  type CorednsCustomConfig,
  type CorefileServerBlock,
} from './custom.ts'
import { clusterIpsOf } from './indexes.ts'
import { isWithheldByResolved, type NodeNameServers } from './node-servers.ts'
import { machineReply, type MachineHostEntry } from './own-names.ts'
import { isInDomain, RCODE, resolve, type DnsResponseContent } from './resolve.ts'
import { rewritten } from './rewrite.ts'
import { dnsSettingsOf, hostReply, nameIn, stubOf, type DnsSettings } from './settings.ts'
import { decoded, encodeQuery, encodeResponse, parseQuery, rcodeOf } from './wire.ts'
import type { DnsQuery, DnsTransport } from './wire.ts'
import type { ClusterDnsZone } from './zone.ts'
import { DnsForwarder, type DnsDeps } from './dns-forwarder.ts'

/** Where a server is, and where it sends the names of other domains. */
export interface DnsResponderOptions extends Omit<ClusterDnsZone, 'view'>, NodeNameServers {
  readonly port: number
  /** The names whose addresses `upstreams` would get wrong, and the right addresses. */
  readonly machine?: MachineHostEntry | undefined
}

interface ForwardedQuestion {
  readonly question: Question
  readonly servers: readonly string[]
}

/** The answer to a question, or the servers that have it. A rule may have changed its name. */
type DnsQueryRoute =
  { readonly question: Question; readonly reply: DnsResponseContent } | ForwardedQuestion

/** How often server blocks may hand a name on to each other. */
const HOPS_MAX = 8
/** Longer than a VPN's server takes, and shorter than a search by multicast. */
const RESOLVED_PATIENCE_MS = 700

/** Answers DNS messages: the cluster's names from its objects, and others from upstream. */
export class DnsResponder {
  /** Whether the view has all objects. */
  isComplete = false
  /** Is told of each query for an address, and whether the name exists. */
  onLookup: ((client: string, name: string, isFound: boolean) => void) | undefined
  /** Gives the node's present servers, as the same object while they do not change. */
  nodeServers: (() => NodeNameServers) | undefined
  readonly #deps: DnsDeps
  readonly #zone: ClusterDnsZone
  #node: NodeNameServers
  readonly #machine: MachineHostEntry | undefined
  #settings = dnsSettingsOf()
  #custom = customDnsOf()
  /** By the list of servers, so that each has its own cache and its own limit. */
  readonly #forwarders = new Map<readonly string[], DnsForwarder>()

  constructor(
    deps: DnsDeps,
    { upstreams, behindResolved, machine, ...zone }: DnsResponderOptions,
    view: ClusterDnsZone['view'],
  ) {
    this.#deps = deps
    this.#zone = { ...zone, view }
    this.#node = { upstreams, behindResolved }
    this.#machine = machine
  }

  configure(settings: DnsSettings): void {
    this.#settings = settings
    this.#forwarders.clear()
  }

  customize(custom: CorednsCustomConfig): void {
    this.#custom = custom
    this.#forwarders.clear()
  }

  /** The response to a message, if it deserves one. */
  async respond(
    message: Buffer,
    transport: DnsTransport,
    client = '',
  ): Promise<Buffer | undefined> {
    const query = parseQuery(message)
    if (query === undefined) return undefined
    const response = await this.#answer(query, message, transport)
    const { type, name = '' } = query.question ?? {}
    if (type === 'A' || type === 'AAAA') {
      this.onLookup?.(client, name.toLowerCase(), rcodeOf(response) === RCODE.NOERROR)
    }
    return response
  }

  async #answer(query: DnsQuery, message: Buffer, transport: DnsTransport): Promise<Buffer> {
    const { question, rcode } = query
    if (question === undefined) return encodeResponse(query, { rcode }, transport)
    this.#followNodeServers()
    const route = await this.#route(question, transport)
    const isRenamed = route.question.name !== question.name
    if ('reply' in route) {
      return encodeResponse(query, renamed(route.reply, route.question, question), transport)
    }
    const sent = isRenamed ? encodeQuery(route.question) : message
    const outcome = await this.#forward(route, sent, transport)
    if (typeof outcome === 'number') return encodeResponse(query, { rcode: outcome }, transport)
    if (!isRenamed) return outcome
    const { answers, authorities, flag_tc: isTruncated } = decoded(outcome) ?? {}
    const reply = { rcode: rcodeOf(outcome), answers, authorities, isTruncated }
    return encodeResponse(query, renamed(reply, route.question, question), transport)
  }

  #followNodeServers(): void {
    const servers = this.nodeServers?.() ?? this.#node
    if (servers !== this.#node) this.#forwarders.clear()
    this.#node = servers
  }

  /** Asks the parts of the server block that has the name, in CoreDNS's order. */
  async #route(asked: Question, transport: DnsTransport, hops = 0): Promise<DnsQueryRoute> {
    const { main, blocks } = this.#custom
    const block = blocks.find(([zone]) => isInDomain(asked.name, zone))?.[1] ?? main
    const name = rewritten(block.rewrites, asked.name.toLowerCase())
    const question = name === asked.name.toLowerCase() ? asked : { ...asked, name }
    const failure = { question: asked, reply: { rcode: RCODE.SERVFAIL } }
    if (hops > HOPS_MAX || (question !== asked && nameIn(name) === undefined)) return failure
    for (const hosts of block.hosts.filter(({ zones }) => isInZones(name, zones))) {
      const reply = hostReply(hosts, question)
      if (reply !== undefined) return { question, reply }
      if (!isInZones(name, hosts.fallthrough)) return failure
    }
    const reply = block.hasClusterNames
      ? await this.#ownReply(question, transport, hops)
      : hostReply(this.#settings, question)
    if (reply !== undefined) return { question, reply }
    const servers = this.#serversOf(name, block)
    if (servers === undefined) return failure
    const own = servers === this.#node.upstreams ? machineReply(this.#machine, question) : undefined
    if (own !== undefined) return { question, reply: own }
    // A block reaches the cluster's names by forwarding to the cluster's DNS.
    const isSelf = block !== main && servers.some((one) => this.#isSelf(one))
    return isSelf ? this.#route(question, transport, hops + 1) : { question, servers }
  }

  /** Undefined if the block has no servers for the name. */
  #serversOf(name: string, block: CorefileServerBlock): readonly string[] | undefined {
    const servers = block.forwards.find(
      ({ zone, except }) => isInZones(name, [zone]) && !isInZones(name, except),
    )?.servers
    const usual = this.#settings.upstreams ?? this.#node.upstreams
    if (servers === 'refused') return undefined
    if (block === this.#custom.main && (servers === undefined || servers === 'node')) {
      return stubOf(this.#settings, name) ?? usual
    }
    return servers === 'node' ? usual : servers
  }

  /**
   * A name that systemd-resolved may withhold goes to its servers too, but only if resolved does
   * not find the name soon. It may know better, from /etc/hosts or from a VPN's servers.
   */
  async #forward(
    { question, servers }: ForwardedQuestion,
    query: Buffer,
    transport: DnsTransport,
  ): Promise<Buffer | number> {
    const { upstreams, behindResolved } = this.#node
    const usual = this.#forwarder(servers).forward(query, transport)
    if (servers !== upstreams || !behindResolved || !isWithheldByResolved(question.name)) {
      return usual
    }
    const early = await Promise.race([usual, sleep(this.#deps.clock, RESOLVED_PATIENCE_MS)])
    if (early && hasRcode(early, RCODE.NOERROR)) return usual
    const direct = await this.#forwarder(behindResolved).forward(query, transport)
    if (hasRcode(direct, RCODE.NOERROR)) return direct
    // resolved refuses a name that it withholds, which clients take for a passing failure.
    const own = await usual
    return hasRcode(direct, RCODE.NXDOMAIN) && !hasRcode(own, RCODE.NOERROR) ? direct : own
  }

  #forwarder(servers: readonly string[]): DnsForwarder {
    // A node that asked itself would make each such name loop.
    const forwarder =
      this.#forwarders.get(servers) ??
      new DnsForwarder(
        this.#deps,
        servers.filter((one) => !this.#isOwn(one)),
      )
    this.#forwarders.set(servers, forwarder)
    return forwarder
  }

  #isOwn(server: string): boolean {
    const { address, view } = this.#zone
    const service = view.get(Service, KUBE_DNS)
    const hosts = [address, ...(service && isNodeDns(service) ? clusterIpsOf(service) : [])]
    const own = hosts.flatMap((host) => [host, hostAndPort(host, 53)])
    return [...own, hostAndPort(address, this.#zone.port ?? 53)].includes(server)
  }

  /** In a configuration of CoreDNS, the loopback address is CoreDNS itself. */
  #isSelf(server: string): boolean {
    return /^127\.0\.0\.1(:53)?$/.test(server) || this.#isOwn(server)
  }

  async #ownReply(
    question: Question,
    transport: DnsTransport,
    hops: number,
  ): Promise<DnsResponseContent | undefined> {
    const entry = hostReply(this.#settings, question)
    if (entry !== undefined) return entry
    // An NXDOMAIN from empty caches would be wrong, and clients would remember it.
    if (!this.isComplete && isInDomain(question.name, this.#zone.domain)) {
      return { rcode: RCODE.SERVFAIL }
    }
    const reply = resolve(this.#zone, question)
    if (reply?.answers === undefined) return reply
    const name = reply.outsideName
    if (name === undefined) return { ...reply, answers: this.#rotated(reply.answers) }
    const target = { ...question, name }
    const route = await this.#route(target, transport, hops + 1)
    if ('reply' in route) {
      const { answers: entries = [] } = renamed(route.reply, route.question, target)
      return { ...reply, answers: [...reply.answers, ...entries] }
    }
    const sent = encodeQuery(route.question)
    const outcome = await this.#forward(route, sent, transport)
    // The alias is true whatever becomes of its target, so it is answered as by CoreDNS: NOERROR.
    if (typeof outcome === 'number' || rcodeOf(outcome) !== RCODE.NOERROR) return reply
    const { answers: found, flag_tc: isTruncated } = decoded(outcome) ?? {}
    const { answers = [] } = renamed({ ...reply, answers: found }, route.question, target)
    return { ...reply, answers: [...reply.answers, ...answers], isTruncated }
  }

  /** Most clients take the first address, so its choice spreads them over a headless Service. */
  #rotated(answers: readonly Answer[]): readonly Answer[] {
    const aliases = answers.filter(({ type }) => type === 'CNAME')
    const rest = answers.slice(aliases.length)
    const first = rest.length > 1 ? this.#deps.random.below(rest.length) : 0
    return [...aliases, ...rest.slice(first), ...rest.slice(0, first)]
  }
}

function hasRcode(outcome: Buffer | number, rcode: number): boolean {
  return typeof outcome !== 'number' && rcodeOf(outcome) === rcode
}

/** Clients drop the records of a name that they did not ask for. */
function renamed(
  reply: DnsResponseContent,
  { name: from }: Question,
  { name }: Question,
): DnsResponseContent {
  if (from === name) return reply
  const answers = reply.answers?.map((one) =>
    one.name.toLowerCase() === from ? { ...one, name } : one,
  )
  return { ...reply, answers }
}
