import { isIPv6 } from 'node:net'
import { aborted } from '../../../base/index.ts'
import { ConfigMap, Namespace, Node, Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { keyOf, type Resource } from '../../api/objects/resource.ts'
import { viewOf } from '../../client/cache/view.ts'
import { COREDNS_CUSTOM, KUBE_DNS } from '../../api/objects/cluster-dns.ts'
import { narrowed, type KubeComponentDeps } from '../../client/cache/informers.ts'
import { EventRecorder, warning } from '../../client/event-recorder.ts'
import { selectionByName } from '../../client/kube-client.ts'
import { hostAddresses, runProgram } from '../../../os/index.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { customDnsOf } from './custom.ts'
import { followingChanges, type NodeNameServers } from './node-servers.ts'
import type { DnsStateSnapshot } from './stand-in.ts'
import { DnsResponder, type DnsResponderOptions } from './responder.ts'
import { dnsSettingsOf } from './settings.ts'
import { listen } from './listener.ts'

/** Options of {@link runClusterDns}. */
export interface ClusterDnsOptions {
  /** It is added to the node's loopback device if the node lacks it. */
  readonly address: string
  /** 53 by default. */
  readonly port?: number | undefined
  /** Such as `cluster.local`. */
  readonly domain: string
  /** Reads the servers for all other names. */
  readonly readNodeServers: () => NodeNameServers
  /** Whether the name of each Node resolves to its addresses, as on k3s. */
  readonly namesNodes?: boolean
  readonly machine?: DnsResponderOptions['machine']
  /** Called when it can answer for the cluster's names. */
  readonly onComplete?: () => void
  readonly onLookup?: DnsResponder['onLookup']
  /** Called when the signal aborts. The server goes on until it resolves. */
  readonly handOver?: (copy: DnsStateSnapshot) => Promise<void>
}

const SOURCES: readonly Resource[] = [Namespace, Service, EndpointSlice]
const SETTINGS = narrowed(ConfigMap, {
  namespace: KUBE_DNS.namespace,
  fieldSelector: `metadata.name=${KUBE_DNS.name}`,
})
const CUSTOM = narrowed(ConfigMap, selectionByName(COREDNS_CUSTOM))

/** Serves the cluster's DNS over UDP and TCP until the signal aborts. */
export async function runClusterDns(
  deps: KubeComponentDeps,
  options: ClusterDnsOptions,
): Promise<void> {
  const { informers, signal } = deps
  const { address, port = 53 } = options
  const nodeServers = followingChanges(deps.clock, options.readNodeServers)
  const place = {
    address,
    port,
    machine: options.machine,
    domain: options.domain.toLowerCase().replace(/\.$/, ''),
  }
  const view = viewOf((resource) => informers.of(resource).cache)
  const responder = new DnsResponder(deps, { ...place, ...nodeServers() }, view)
  responder.nodeServers = nodeServers
  responder.onLookup = options.onLookup
  const settingsNow = followSettings(deps, responder, options.namesNodes ?? false)
  const synced = Promise.all(SOURCES.map((resource) => informers.of(resource).synced))
  await addAddress(address)
  const { close } = await listen(deps, address, port, responder)
  void synced.then(() => {
    responder.isComplete = !signal.aborted
    if (responder.isComplete) options.onComplete?.()
  })
  await aborted(signal).catch(() => undefined)
  const objects = Object.fromEntries(SOURCES.map((one) => [one.kind, view.list(one)]))
  const settings = settingsNow()
  const custom = view.get(CUSTOM, COREDNS_CUSTOM)?.data
  const copy = { ...place, ...nodeServers(), objects, settings, custom }
  if (responder.isComplete) await options.handOver?.(copy)
  close()
}

/** Returns a reader of the data of `kube-dns`, to whose hosts those of the nodes are added. */
function followSettings(
  deps: KubeComponentDeps,
  responder: DnsResponder,
  namesNodes: boolean,
): () => DnsStateSnapshot['settings'] {
  const nodes = namesNodes ? deps.informers.of(Node) : undefined
  const settingsNow = (): DnsStateSnapshot['settings'] => {
    const data = deps.informers.of(SETTINGS).cache.get(keyOf(KUBE_DNS))?.data
    if (nodes === undefined) return data
    return {
      ...data,
      hosts: [data?.['hosts'] ?? '', ...nodes.cache.list().map(hostLines)].join('\n'),
    }
  }
  const events = new EventRecorder(deps, { component: 'kube-dns' })
  const report = (map: ConfigMap | undefined, problems: readonly string[]): void => {
    if (map === undefined || problems.length === 0) return
    const message = `These DNS settings are ignored: ${problems.join('; ')}`
    events.record(map, warning('InvalidSettings', message))
  }
  deps.informers.of(SETTINGS).subscribe((now) => {
    responder.configure(dnsSettingsOf(settingsNow()))
    report(now, dnsSettingsOf(now?.data).problems)
  })
  nodes?.subscribe((now, before) => {
    if (hostLines(now) !== hostLines(before)) responder.configure(dnsSettingsOf(settingsNow()))
  })
  deps.informers.of(CUSTOM).subscribe((now) => {
    const custom = customDnsOf(now?.data)
    responder.customize(custom)
    report(now, custom.problems)
  })
  return settingsNow
}

function hostLines(node: Node | undefined): string {
  return (node?.status.addresses ?? [])
    .filter(({ type }) => type === 'InternalIP')
    .map(({ address }) => `${address} ${node?.metadata.name}`)
    .join('\n')
}

/** Puts the server's address back when it is removed, until the signal aborts. */
export function keepDnsAddress(deps: NodeNetworkDeps, address: string): void {
  const requestSync = deps.host.syncOnDemand("the address of the node's DNS", async () => {
    if (await addAddress(address)) deps.host.reportRestored([`address ${address}`])
  })
  deps.host.watchLinks((event) => event.includes(` ${address}/`), requestSync)
}

/** Resolves with whether the node lacked the address. */
async function addAddress(address: string): Promise<boolean> {
  if (hostAddresses().includes(address)) return false
  // The kernel must not pick it as the source of an outgoing packet. An IPv6 address has no scope
  // to choose, but is passed over once it is deprecated.
  const unpicked = isIPv6(address) ? ['nodad', 'preferred_lft', '0'] : ['scope', 'host']
  await runProgram(['ip', 'address', 'replace', address, 'dev', 'lo', ...unpicked])
  return true
}
