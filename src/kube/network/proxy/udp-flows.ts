import { errorText } from '../../../base/index.ts'
import type { Family } from '../../api/addresses.ts'
import type { NetworkDeps } from '../host/host-watch.ts'
import { findProgram, hostAddresses, runProgram } from '../../../os/index.ts'
import type { ProxiedPort } from './service-ports.ts'

/** For each `ADDRESS:PORT` of a Service, those of its endpoints. A NodePort's address is `node`. */
export type Frontends = Map<string, ReadonlySet<string>>

/** The destination of a flow in conntrack's listing, and then the source of its replies. */
const FLOW = / dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+) /g

/** The UDP frontends among some ports. */
export function udpFrontends(ports: readonly ProxiedPort[]): Frontends {
  const frontends: Frontends = new Map()
  for (const each of ports.filter(({ protocol }) => protocol === 'udp')) {
    const targets = new Set(each.targets.map(({ address, port }) => `${address}:${port}`))
    const { clusterIp, externalIps, balancerIps, nodeIps = [] } = each
    for (const address of [clusterIp, ...externalIps, ...balancerIps, ...nodeIps]) {
      frontends.set(`${address}:${each.port}`, targets)
    }
    if (each.nodePort !== undefined) frontends.set(`node:${each.nodePort}`, targets)
  }
  return frontends
}

/** conntrack's filters for the listed flows that go to a frontend, but to none of its endpoints. */
export function staleFlows(
  listing: string,
  frontends: Frontends,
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
 * Returns a function to call when the rules of some ports have changed. UDP has no end of a
 * connection, so a client that keeps sending would stay with a lost endpoint, or with none.
 */
export function udpFlowCleaner(
  deps: NetworkDeps,
  family: Family,
): (now: readonly ProxiedPort[], before: readonly ProxiedPort[]) => void {
  let waiting: Frontends = new Map()
  let hasWarned = false
  const requestSync = deps.host.syncOnDemand(`the tracked UDP flows of ${family}`, async () => {
    const frontends = waiting
    waiting = new Map()
    await deleteStaleFlows(frontends, family).catch((error: unknown) => {
      waiting = new Map([...frontends, ...waiting])
      throw error
    })
  })
  return (now, before) => {
    for (const frontend of udpFrontends(before).keys()) waiting.set(frontend, new Set())
    for (const [frontend, targets] of udpFrontends(now)) waiting.set(frontend, targets)
    if (waiting.size === 0) return
    if (findProgram('conntrack') !== undefined) return requestSync()
    waiting.clear()
    if (!hasWarned)
      deps.log.warn('conntrack is not installed: UDP clients may keep a lost endpoint')
    hasWarned = true
  }
}

async function deleteStaleFlows(frontends: Frontends, family: Family): Promise<void> {
  const listing = await runProgram(['conntrack', '-L', '-f', family.toLowerCase(), '-p', 'udp'])
  for (const filter of staleFlows(listing, frontends, hostAddresses())) {
    await runProgram(['conntrack', '-D', '-p', 'udp', ...filter.split(' ')]).catch(
      (error: unknown) => {
        // The flow has expired since the listing.
        if (!errorText(error).includes(' 0 flow entries')) throw error
      },
    )
  }
}
