import { Service } from '../../../api/generated/core.ts'
import { Ingress } from '../../../api/generated/networking.ts'
import { ADDRESS_ASSIGNED } from '../../../api/objects/cloud.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { isSame } from '../../../api/objects/same.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import type { ReconcileContext } from '../../../client/runner/controller.ts'
import { update, type Write } from '../../../client/runner/writes.ts'
import type { GatewayConditionProblem } from '../../gateway-api/conditions.ts'
import { addressesOf, isServing, proxyAt } from '../proxy-objects.ts'

/** A proxy's pods do not report their rules. They load new ones in about half this time. */
const LOAD_MS = 1000

/** When each Ingress that still lacks its address entered the configuration, by its UID. */
export type IngressArrivalTimes = ReadonlyMap<string, number>

/** The part of a plan that concerns the addresses of Ingresses. */
export interface IngressAddressPlan {
  readonly writes: readonly Write[]
  readonly arrivals: IngressArrivalTimes
  readonly wakeAt: number | undefined
}

/** Says why a proxy's Service has no address. Its own Events lie where users do not look. */
export function refusedAddressOf(
  view: InformerCacheReader,
  proxy: string,
): GatewayConditionProblem | undefined {
  const at = proxyAt(proxy)
  const assigned = conditionOf(view.get(Service, at)?.status.conditions, ADDRESS_ASSIGNED)
  if (assigned?.status !== 'False' || addressesOf(view, proxy).length > 0) return undefined
  const message = `the Service ${keyOf(at)} has no load balancer address: ${assigned.message}`
  return { reason: 'AddressNotAssigned', message }
}

/**
 * Gives an Ingress the proxy's address once the proxy listens and has had time to load its rules,
 * which does not prove that it has. The address then stays while the proxy is down, or DNS records
 * would go with it. An Ingress that is not served loses our address, but keeps that of another
 * controller.
 */
export function planAddresses(
  context: ReconcileContext<unknown>,
  proxy: string,
  served: ReadonlySet<Ingress>,
  before: IngressArrivalTimes | undefined,
): IngressAddressPlan {
  const { now } = context
  const addresses = addressesOf(context, proxy)
  const arrivals = new Map<string, number>()
  const writes: Write[] = []
  const show = (one: Ingress, ingress: typeof addresses): void => {
    const status = { loadBalancer: { ingress } }
    writes.push(update(Ingress, { ...one, status }, { subresource: 'status' }))
  }
  for (const one of context.list(Ingress)) {
    const isCurrent = isSame(one.status.loadBalancer.ingress, addresses)
    if (addresses.length === 0) {
      if (served.has(one) && !isCurrent) show(one, [])
    } else if (!served.has(one)) {
      if (isCurrent) show(one, [])
    } else if (!isCurrent) {
      const since = before?.get(one.metadata.uid) ?? now
      arrivals.set(one.metadata.uid, since)
      if (now >= since + LOAD_MS && isServing(context, proxy)) show(one, addresses)
    }
  }
  const due = [...arrivals.values()].map((since) => since + LOAD_MS).filter((at) => at > now)
  return { writes, arrivals, wakeAt: due.length > 0 ? Math.min(...due) : undefined }
}
