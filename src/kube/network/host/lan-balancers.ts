// Makes the addresses of the built-in load balancers reachable on the nodes' LAN.
import { createHash } from 'node:crypto'
import { errorText } from '../../../base/index.ts'
import { hostAddresses } from '../../../os/index.ts'
import { Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { ADDRESS_ASSIGNED, wantsBalancer } from '../../api/objects/cloud.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { EventRecorder, warning } from '../../client/events.ts'
import { serviceKeysOf } from '../proxy/service-ports.ts'
import type { NetworkDeps } from './host-watch.ts'
import {
  announceAddress,
  heldAddresses,
  holdAddress,
  isAnswered,
  isReleaseEvent,
  linkFor,
  releaseAddress,
} from './lan-address.ts'

/** An address falls to this node for a Service, and belongs on a link. */
interface Claim {
  readonly link: string
  readonly service: Service
}

/** Holds the addresses that fall to this node. They stay when the agent ends, as its rules do. */
export async function keepLanBalancers(
  deps: NetworkDeps,
  { nodeName, nodeIp }: Readonly<Record<'nodeName' | 'nodeIp', string>>,
): Promise<void> {
  const services = deps.informers.of(Service)
  const slices = deps.informers.of(EndpointSlice)
  await Promise.all([services.synced, slices.synced])
  const events = new EventRecorder(deps, { component: 'kubelet', host: nodeName })
  const wanted = (): ReadonlyMap<string, Claim> => {
    const pairs = services.cache.find(balancerIndex, BALANCERS).flatMap((service) => {
      const own = slices.cache.find(serviceKeysOf, keyOf(service.metadata))
      return addressesOf(service).flatMap((address) => {
        const link = holderOf(address, own) === nodeName ? linkFor(address, nodeIp) : undefined
        return link === undefined ? [] : [[address, { link, service }] as const]
      })
    })
    return new Map(pairs)
  }
  /** Rejects while the former holder still answers, or a stranger such as the router. */
  const take = async (address: string, { link, service }: Claim): Promise<void> => {
    // A host does not answer its own probe, for example for the API's virtual IP.
    if (hostAddresses().includes(address) || (await isAnswered(address, link))) {
      throw new Error(`${address} is in use on the LAN, so the node does not announce it`)
    }
    await holdAddress(address, link)
    announceAddress(address, link).catch((error: unknown) => {
      events.record(service, warning('AddressNotAnnounced', errorText(error)))
    })
  }
  /** Undefined while the kernel's addresses are unknown. */
  let applied: string | undefined
  const requestSync = deps.host.syncOnDemand('the addresses of load balancers', async () => {
    const now = wanted()
    const state = [...now].map(([address, { link }]) => `${address} ${link}`).join()
    if (state === applied) return
    applied = undefined
    const held = (await heldAddresses()).filter(({ hasLifetime }) => !hasLifetime)
    for (const { address, link } of held) if (!now.has(address)) await releaseAddress(address, link)
    const missing = [...now].filter(([address]) => !held.some((one) => one.address === address))
    const failures: unknown[] = []
    const takings = missing.map(([address, claim]) =>
      take(address, claim).catch((error: unknown) => {
        events.record(claim.service, warning('AddressNotAnnounced', errorText(error)))
        failures.push(error)
      }),
    )
    await Promise.all(takings)
    if (failures.length > 0) throw failures[0]
    applied = state
  })
  services.subscribe(requestSync)
  slices.subscribe(requestSync)
  // A network manager may remove addresses that it does not know.
  deps.host.watchLinks(isReleaseEvent, () => {
    applied = undefined
    requestSync()
  })
  requestSync()
}

/**
 * The node that holds an address. It has a ready endpoint, which `externalTrafficPolicy: Local`
 * needs. By rendezvous hashing, all nodes agree, and few addresses move when endpoints do.
 */
function holderOf(address: string, slices: readonly EndpointSlice[]): string | undefined {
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
  return (loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
    ip && ipMode !== 'Proxy' ? ip : [],
  )
}
