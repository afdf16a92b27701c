// Makes the addresses of the built-in load balancers reachable on the nodes' LAN.
import { createHash } from 'node:crypto'
import { errorText } from '../../../base/index.ts'
import { Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { ADDRESS_ASSIGNED, wantsBalancer } from '../../api/objects/cloud.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { serviceKeysOf } from '../proxy/service-ports.ts'
import { syncOnDemand } from '../sync-on-demand.ts'
import type { NetworkWorld } from './host-watch.ts'
import {
  announceAddress,
  heldAddresses,
  holdAddress,
  linkFor,
  releaseAddress,
} from './lan-address.ts'

/** Holds the addresses that fall to this node. They stay when the agent ends, as its rules do. */
export async function keepLanBalancers(
  world: NetworkWorld,
  { nodeName, nodeIp }: Readonly<Record<'nodeName' | 'nodeIp', string>>,
): Promise<void> {
  const services = world.informers.of(Service)
  const slices = world.informers.of(EndpointSlice)
  await Promise.all([services.synced, slices.synced])
  const wanted = (): ReadonlyMap<string, string> => {
    const pairs = services.cache.find(balancerIndex, BALANCERS).flatMap((service) => {
      const own = slices.cache.find(serviceKeysOf, keyOf(service.metadata))
      return addressesOf(service).flatMap((address) => {
        const link = holderOf(address, own) === nodeName ? linkFor(address, nodeIp) : undefined
        return link === undefined ? [] : [[address, link] as const]
      })
    })
    return new Map(pairs)
  }
  /** Undefined while the kernel's addresses are unknown. */
  let applied: string | undefined
  const requestSync = syncOnDemand(world, 'the addresses of load balancers', async () => {
    const now = wanted()
    if ([...now].join() === applied) return
    applied = undefined
    const held = (await heldAddresses()).filter(({ hasLifetime }) => !hasLifetime)
    for (const { address, link } of held) if (!now.has(address)) await releaseAddress(address, link)
    for (const [address, link] of now) {
      if (held.some((one) => one.address === address)) continue
      await holdAddress(address, link)
      announceAddress(address, link).catch((error: unknown) => {
        world.log.warn('cannot announce a load balancer', { address, error: errorText(error) })
      })
    }
    applied = [...now].join()
  })
  services.subscribe(requestSync)
  slices.subscribe(requestSync)
  // A network manager may remove addresses that it does not know.
  world.host.watchLinks(
    (event) => event.startsWith('Deleted') && event.includes('/32 metric '),
    () => {
      applied = undefined
      requestSync()
    },
  )
  requestSync()
}

/**
 * The node that holds an address. It has a ready endpoint, which `externalTrafficPolicy: Local`
 * needs. By rendezvous hashing, all nodes agree, and few addresses move when endpoints do.
 */
export function holderOf(address: string, slices: readonly EndpointSlice[]): string | undefined {
  const all = slices.flatMap(({ endpoints }) => endpoints ?? [])
  const ready = all.filter(({ conditions }) => conditions?.ready !== false)
  const nodes = new Set(ready.flatMap(({ nodeName }) => nodeName ?? []))
  const ranked = [...nodes].map((node) => {
    return { node, rank: createHash('sha256').update(`${address} ${node}`).digest().readUint32BE() }
  })
  return ranked.toSorted((a, b) => a.rank - b.rank || (a.node < b.node ? -1 : 1))[0]?.node
}

const BALANCERS = 'balancers'

function balancerIndex(service: Service): readonly string[] {
  return addressesOf(service).length > 0 ? [BALANCERS] : []
}

/** Another provider announces its own addresses. */
function addressesOf(service: Service): readonly string[] {
  const { conditions = [], loadBalancer } = service.status ?? {}
  if (!wantsBalancer(service) || !conditions.some(({ type }) => type === ADDRESS_ASSIGNED))
    return []
  return (loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])
}
