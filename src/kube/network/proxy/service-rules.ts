import { hostAndPort } from '../../../base/index.ts'
import { NFT } from '../nft.ts'
import { MASQUERADE, REFUSE, type SharedNftSetName } from './layout.ts'
import type { ProxiedServicePort, ServiceProxyEndpoint } from './service-ports.ts'

const LOCALHOST = '127.0.0.1'

/** An element of a shared set, or with a verdict, of a shared map. */
export interface NftSetElement {
  readonly set: SharedNftSetName
  readonly key: string
  readonly verdict?: string
}

/** All that one Service adds to the table. */
export interface ServiceNftRules {
  /** The rules of each chain. A chain comes after the chains that it refers to. */
  readonly chains: Map<string, readonly string[]>
  /** The sets in which the kernel remembers an endpoint's clients. */
  readonly clientSets: Set<string>
  readonly elements: NftSetElement[]
}

/** The rules for the ports of one Service. */
export function serviceRules(
  ports: readonly ProxiedServicePort[],
  clusterCidr: string,
): ServiceNftRules {
  const rules: ServiceNftRules = { chains: new Map(), clientSets: new Set(), elements: [] }
  for (const port of ports) {
    const verdict = balance(rules, port, port.isInternalLocal ? 'local' : 'all')
    rules.elements.push(
      { set: 'cluster-ports', key: keyAt(port.clusterIp, port), verdict },
      { set: 'cluster-ips', key: port.clusterIp },
    )
    addExternal(rules, port, clusterCidr)
    for (const { address, port: number, isLocal, steering } of port.targets) {
      // A proxy that calls endpoints itself then tries its next one without waiting.
      if (steering === 'refuse' && port.protocol === 'tcp') {
        const key = `${address} . tcp . ${number}`
        rules.elements.push({ set: 'external-ports', key, verdict: REFUSE })
      }
      if (isLocal !== false)
        rules.elements.push({ set: 'hairpins', key: `${address} . ${address}` })
    }
  }
  return rules
}

function addExternal(rules: ServiceNftRules, port: ProxiedServicePort, clusterCidr: string): void {
  const { id, protocol, nodePort, externalIps, balancerIps, sourceRanges } = port
  if (nodePort === undefined && !port.nodeIps && externalIps.length + balancerIps.length === 0)
    return
  const { ip } = NFT[port.family]
  const toAll = balance(rules, port, 'all')
  // The policy Local is for clients outside the cluster. Pods and the node reach every endpoint.
  const policy = port.isExternalLocal
    ? [
        `${ip} saddr ${clusterCidr} ${toAll}`,
        `fib saddr type local ${MASQUERADE} ${toAll}`,
        balance(rules, port, 'local'),
      ]
    : [`${MASQUERADE} ${toAll}`]
  const verdict = addChain(rules, `external/${id}`, policy)
  if (nodePort !== undefined) {
    rules.elements.push({ set: 'node-ports', key: `${protocol} . ${nodePort}`, verdict })
  }
  const guard = (name: string, next: string): string => {
    const allowed = sourceRanges?.map((range) => `${ip} saddr ${range} ${next}`)
    return allowed ? addChain(rules, `${name}/${id}`, [...allowed, 'drop']) : next
  }
  // Only an endpoint on this node can see the client's address.
  const atNode = (): string =>
    guard('node-sources', hasLocalEndpoint(port) ? balance(rules, port, 'local') : verdict)
  for (const address of port.nodeIps ?? []) {
    rules.elements.push({ set: 'external-ports', key: keyAt(address, port), verdict: atNode() })
  }
  if (port.isAtEveryAddress) {
    rules.elements.push({ set: 'node-ports', key: `${protocol} . ${port.port}`, verdict: atNode() })
  }
  if (port.isAtLoopback) {
    // A packet cannot leave loopback, so it goes to the agent's relay of the node port. That is
    // open to the same clients, whatever the source ranges say.
    const toRelay = `meta l4proto tcp dnat to ${LOCALHOST}:${nodePort}`
    const relayed = addChain(rules, `loopback/${id}`, [toRelay])
    rules.elements.push({ set: 'external-ports', key: keyAt(LOCALHOST, port), verdict: relayed })
  }
  for (const address of balancerIps) {
    const guarded = guard('sources', verdict)
    rules.elements.push({ set: 'external-ports', key: keyAt(address, port), verdict: guarded })
  }
  for (const address of externalIps) {
    rules.elements.push({ set: 'external-ports', key: keyAt(address, port), verdict })
  }
}

/** Whether this node has a ready endpoint of the port. */
export function hasLocalEndpoint({ targets }: ProxiedServicePort): boolean {
  return targets.some(({ isLocal, isReady, steering }) => isLocal && isReady && !steering)
}

/** The endpoints that get new connections. A preference counts only if an endpoint meets it. */
export function chosenTargets(
  { targets }: ProxiedServicePort,
  scope: 'all' | 'local',
): readonly ServiceProxyEndpoint[] {
  const preferences: readonly ((target: ServiceProxyEndpoint) => boolean)[] = [
    ({ isReady }) => isReady,
    ({ steering }) => steering === undefined,
    ({ isFar }) => scope === 'local' || !isFar,
  ]
  return preferences.reduce(
    (left, preference) => (left.some(preference) ? left.filter(preference) : left),
    targets.filter(({ isLocal }) => scope === 'all' || isLocal),
  )
}

/**
 * Adds the chain that picks an endpoint, and returns the verdict that leads there. It has a rule
 * for each endpoint, because nft loads thousands of anonymous maps in quadratic time.
 */
function balance(rules: ServiceNftRules, port: ProxiedServicePort, scope: 'all' | 'local'): string {
  if (port.targets.length === 0) return REFUSE
  const targets = chosenTargets(port, scope)
  if (targets.length === 0) return 'drop'
  const { ip } = NFT[port.family]
  const returning: string[] = []
  const picks = targets.map((target, index) => {
    let action = translation(port, target)
    if (port.affinitySeconds !== undefined) {
      // nft allows no colon in a name.
      const name = `${port.id}/${target.address.replaceAll(':', '-')}/${target.port}`
      const remember = `update @clients/${name} { ${ip} saddr timeout ${port.affinitySeconds}s }`
      rules.clientSets.add(`clients/${name}`)
      // Two rules, so that a full set costs the affinity and not the connection.
      action = addChain(rules, `endpoint/${name}`, [remember, action])
      returning.push(`${ip} saddr @clients/${name} ${action}`)
    }
    const left = targets.length - index
    return left === 1 ? action : `numgen random mod ${left} 0 ${action}`
  })
  return addChain(rules, `${scope}/${port.id}`, [...returning, ...picks])
}

function translation(
  { protocol }: ProxiedServicePort,
  { address, port }: ServiceProxyEndpoint,
): string {
  return `meta l4proto ${protocol} dnat to ${hostAndPort(address, port)}`
}

function addChain({ chains }: ServiceNftRules, name: string, rules: readonly string[]): string {
  chains.set(name, rules)
  return `goto ${name}`
}

function keyAt(address: string, { protocol, port }: ProxiedServicePort): string {
  return `${address} . ${protocol} . ${port}`
}
