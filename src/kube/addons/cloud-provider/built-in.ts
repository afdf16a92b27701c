import { parseAddress } from '../../../base/net/addresses.ts'
import { ConfigMap, Node, Service } from '../../api/generated/core.ts'
import {
  CLOUD_SETTINGS,
  hasOwnAddress,
  isAtNodes,
  PROVIDED_NODE_IP,
  servedPortsOf,
} from '../../api/objects/cloud.ts'
import { areAllSimulated } from '../../api/objects/simulated.ts'
import { narrowed } from '../../client/cache/informers.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { selectionByName } from '../../client/kube-client.ts'
import { allocate } from './allocate.ts'
import { parsePool } from './pool.ts'
import type { LoadBalancerState, CloudProvider, CloudInstance } from './provider.ts'
import { shareNodes } from './at-nodes.ts'

const SETTINGS = narrowed(ConfigMap, selectionByName(CLOUD_SETTINGS))
const POOL_KEY = 'addresses'
/** Followed by a node's name. The value is the node's external address, or empty. */
const NODE_KEY = 'node.'
const NO_POOL: LoadBalancerState = {
  address: undefined,
  problem: 'NoPool',
  message: 'no address pool is configured, and no node serves load balancers at its own addresses',
}

/** Knows only what its ConfigMap lists, and leaves all else to another provider. */
export const BUILT_IN_PROVIDER: CloudProvider = {
  settings: SETTINGS,
  review,
  instanceOf,
  balancersOf,
}

function review(view: InformerCacheReader): readonly KubeEventDraft[] {
  const about = view.get(SETTINGS, CLOUD_SETTINGS)
  return Object.entries(about?.data ?? {}).flatMap(([key, text]) => {
    const problem = problemOf(key, text)
    return problem ? [{ ...warning('InvalidSettings', `${key}: ${problem}`), about }] : []
  })
}

function problemOf(key: string, text: string): string | undefined {
  if (key.startsWith(NODE_KEY)) {
    return text === '' || parseAddress(text) !== undefined ? undefined : 'this is not an IP address'
  }
  if (key !== POOL_KEY) return `the valid keys are ${POOL_KEY} and ${NODE_KEY}NAME`
  const pool = parsePool(text)
  return typeof pool === 'string' ? pool : undefined
}

function instanceOf(
  { metadata, status }: Node,
  view: InformerCacheReader,
): CloudInstance | undefined {
  const key = NODE_KEY + metadata.name
  const external = view.get(SETTINGS, CLOUD_SETTINGS)?.data?.[key]
  if (external === undefined || problemOf(key, external) !== undefined) return undefined
  const internal =
    metadata.annotations?.[PROVIDED_NODE_IP]?.split(',') ??
    (status.addresses ?? []).flatMap(({ type, address }) => (type === 'InternalIP' ? address : []))
  return {
    providerId: `keelson://${metadata.name}`,
    addresses: [
      ...internal.map((address) => ({ type: 'InternalIP', address })),
      ...(external === '' ? [] : [{ type: 'ExternalIP', address: external }]),
      { type: 'Hostname', address: metadata.name },
    ],
  }
}

function balancersOf(
  services: readonly Service[],
  view: InformerCacheReader,
): ReadonlyMap<Service, LoadBalancerState> {
  const text = view.get(SETTINGS, CLOUD_SETTINGS)?.data?.[POOL_KEY]
  const nodes = view.list(Node)
  if (text === undefined && nodes.some((node) => servedPortsOf(node) !== undefined)) {
    return shareNodes(
      services.filter((service) => !hasOwnAddress(service)),
      nodes,
    )
  }
  if (!text?.trim()) return new Map(services.filter(isAtNodes).map((service) => [service, NO_POOL]))
  const ours = new Set(services)
  const others = view.list(Service).filter((service) => !ours.has(service))
  const balancers = allocate(services, parsePool(text), [
    ...others
      .flatMap(({ status }) => status.loadBalancer.ingress ?? [])
      .flatMap(({ ip }) => ip ?? []),
    ...nodes.flatMap(({ status }) => status.addresses ?? []).map(({ address }) => address),
  ])
  if (!areAllSimulated(nodes)) return balancers
  for (const [service, balancer] of balancers) {
    const message = `${balancer.message}; the nodes are simulated, so nothing answers there`
    if (balancer.problem === undefined) balancers.set(service, { ...balancer, message })
  }
  return balancers
}
