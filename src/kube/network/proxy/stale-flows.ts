import { errorText } from '../../../base/index.ts'
import { isLoopback, type IpAddressFamily } from '../../../base/net/addresses.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { findProgram, hostAddresses, runProgram } from '../../../os/index.ts'
import type { ProxiedServicePort } from './service-ports.ts'

/** For each `ADDRESS:PORT` of a Service, those of its endpoints. A NodePort's address is `node`. */
export type EndpointsByFrontend = Map<string, ReadonlySet<string>>

/** The destination of a flow in conntrack's listing, and then the source of its replies. */
const FLOW = / dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+) /g

type ConntrackProtocol = 'udp' | 'tcp'

/** An open TCP connection is never cut, since a suspicion may be wrong. */
const MOVABLE = { udp: ['-p', 'udp'], tcp: ['-p', 'tcp', '--state', 'SYN_SENT'] }

/** Call it when the rules of some ports have changed. */
export type CleanConntrackFlows = (
  now: readonly ProxiedServicePort[],
  before: readonly ProxiedServicePort[],
) => void

/** The frontends of ports: all of UDP, or those of TCP that are new, avoid or lost an endpoint. */
export function frontendsOf(
  ports: readonly ProxiedServicePort[],
  protocol: ConntrackProtocol,
  before: readonly ProxiedServicePort[] = [],
): EndpointsByFrontend {
  const frontends: EndpointsByFrontend = new Map()
  const keyOf = (one: ProxiedServicePort): string => `${one.clusterIp}:${one.port}/${one.protocol}`
  const former = new Map(before.map((one) => [keyOf(one), one.targets]))
  for (const each of ports.filter((one) => one.protocol === protocol)) {
    const used = each.targets.filter(({ steering }) => steering === undefined)
    const targets = new Set(used.map(({ address, port }) => `${address}:${port}`))
    const known = [...each.targets, ...(former.get(keyOf(each)) ?? [])]
    const usesAll = known.every(({ address, port }) => targets.has(`${address}:${port}`))
    if (protocol === 'tcp' && usesAll && former.has(keyOf(each))) continue
    const { clusterIp, externalIps, balancerIps, nodeIps = [] } = each
    for (const address of [clusterIp, ...externalIps, ...balancerIps, ...nodeIps]) {
      frontends.set(`${address}:${each.port}`, targets)
    }
    if (each.isAtEveryAddress) frontends.set(`node:${each.port}`, targets)
    if (each.nodePort !== undefined) frontends.set(`node:${each.nodePort}`, targets)
  }
  return frontends
}

/** conntrack's filters for the listed flows that go to a frontend, but to none of its endpoints. */
export function staleFlows(
  listing: string,
  frontends: EndpointsByFrontend,
  nodeAddresses: readonly string[],
): string[] {
  const filters = new Set<string>()
  for (const [, address = '', port, replier, replyPort] of listing.matchAll(FLOW)) {
    const atNode = nodeAddresses.includes(address) ? frontends.get(`node:${port}`) : undefined
    const targets = frontends.get(`${address}:${port}`) ?? atNode
    if (targets === undefined || targets.has(`${replier}:${replyPort}`)) continue
    const reply = `--reply-src ${replier} --reply-port-src ${replyPort}`
    filters.add(`--orig-dst ${address} --orig-port-dst ${port} ${reply}`)
  }
  return [...filters]
}

/**
 * Makes the kernel choose a flow's endpoint again. UDP has no end of a connection, so a client that
 * keeps sending would stay with a lost endpoint, or with none. So would a repeated SYN of TCP,
 * and for two minutes each new connection from the same source port.
 */
export function flowCleaner(
  deps: NodeNetworkDeps,
  family: IpAddressFamily,
  protocol: ConntrackProtocol,
): CleanConntrackFlows {
  let waiting: EndpointsByFrontend = new Map()
  let hasWarned = false
  const requestSync = deps.host.syncOnDemand(
    `the tracked ${protocol} flows of ${family}`,
    async () => {
      const frontends = waiting
      waiting = new Map()
      await deleteStaleFlows(frontends, family, protocol).catch((error: unknown) => {
        waiting = new Map([...frontends, ...waiting])
        throw error
      })
    },
  )
  return (now, before) => {
    const gone = protocol === 'udp' ? frontendsOf(before, protocol).keys() : []
    for (const frontend of gone) waiting.set(frontend, new Set())
    for (const [frontend, targets] of frontendsOf(now, protocol, before))
      waiting.set(frontend, targets)
    if (waiting.size === 0) return
    if (findProgram('conntrack') !== undefined) return requestSync()
    waiting.clear()
    if (!hasWarned)
      deps.log.warn(
        'conntrack is not installed: clients may keep sending to an endpoint that was removed',
      )
    hasWarned = true
  }
}

async function deleteStaleFlows(
  frontends: EndpointsByFrontend,
  family: IpAddressFamily,
  protocol: ConntrackProtocol,
): Promise<void> {
  const movable = MOVABLE[protocol]
  const listing = await runProgram(['conntrack', '-L', '-f', family.toLowerCase(), ...movable])
  // No rule leads from loopback to an endpoint, and its flows may be those of the host's programs.
  const served = hostAddresses().filter((address) => !isLoopback(address))
  for (const filter of staleFlows(listing, frontends, served)) {
    await runProgram(['conntrack', '-D', ...movable, ...filter.split(' ')]).catch(
      (error: unknown) => {
        // The flow has expired since the listing.
        if (!errorText(error).includes(' 0 flow entries')) throw error
      },
    )
  }
}
