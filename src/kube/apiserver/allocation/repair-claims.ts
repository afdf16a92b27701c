import { Lease } from '../../api/generated/coordination.ts'
import { Service } from '../../api/generated/core.ts'
import { IPAddress } from '../../api/generated/networking.ts'
import {
  asJson,
  isDeleting,
  keyOf,
  splitKey,
  type KubeObject,
  type Resource,
} from '../../api/objects/resource.ts'
import { narrowed } from '../../client/cache/informers.ts'
import { warning } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { create, patch, remove } from '../../client/runner/writes.ts'
import {
  addressesOf,
  claimsOf,
  holderOf,
  MANAGED,
  PORTS_NAMESPACE,
  type IpOrNodePortReservation,
} from './claims.ts'

/** The longest expected time between a request's claim and the write of its Service. */
const GRACE_MS = 60_000
/** The time that a request gets to release the claims of the Service that it changed. */
const RELEASE_MS = 1000

const ADDRESSES = narrowed(IPAddress, { labelSelector: selectorOf(MANAGED.addresses) })
const PORTS = narrowed(Lease, {
  namespace: PORTS_NAMESPACE,
  labelSelector: selectorOf(MANAGED.ports),
})

const missingClaims = defineController({
  name: 'service-claims-repair-controller',
  for: Service,
  watches: [ADDRESSES, PORTS].map((resource) =>
    watch<KubeObject>(resource, (now, before) =>
      now === undefined && before !== undefined ? [holderOf(asJson(before))] : [],
    ),
  ),
  plan(service, { get }) {
    if (isDeleting(service)) return {}
    // Any write allocates the missing cluster IP.
    if (lacksAddress(service)) return { writes: [patch(Service, service, {})] }
    const requires = { resource: Service, object: service }
    const writes = claimsOf(asJson(service))
      .filter((claim) => get(resourceOf(claim), claim) === undefined)
      .map((claim) => create(resourceOf(claim), claim.object, { requires }))
    return { writes }
  },
})

/** Its memory is the time from which a claim may be deleted. */
function leakedClaims(name: string, resource: Resource): Controller {
  const heldBy = (service: Service | undefined): readonly IpOrNodePortReservation[] =>
    claimsOf(service === undefined ? {} : asJson(service)).filter(
      (one) => resourceOf(one) === resource,
    )
  return defineController<KubeObject, number>({
    name,
    for: resource,
    watches: [watch(Service, (_, before) => heldBy(before).map(keyOf))],
    plan(claim, { get, now, memory }) {
      const { name, creationTimestamp, resourceVersion } = claim.metadata
      const holder = holderOf(asJson(claim))
      if (heldBy(get(Service, splitKey(holder))).some((one) => one.name === name)) return {}
      const dueAt = Math.max(memory ?? now + RELEASE_MS, Date.parse(creationTimestamp) + GRACE_MS)
      if (dueAt > now) return { wakeAt: dueAt, memory: dueAt }
      const leaked = warning(
        'ClaimLeaked',
        `Released, because the Service ${holder} does not use it`,
      )
      const options = { preconditions: { resourceVersion }, onSuccess: () => leaked }
      return { writes: [remove(resource, claim, options)] }
    },
  })
}

/**
 * Create missing claims and delete leaked ones. Both arise when a server crashes between writing a
 * claim and its Service, or when another API server wrote the Services.
 */
export const CLAIM_REPAIRS: readonly Controller[] = [
  missingClaims,
  leakedClaims('ipallocator-repair-controller', ADDRESSES),
  leakedClaims('portallocator-repair-controller', PORTS),
]

function resourceOf({ object }: IpOrNodePortReservation): Resource {
  return object['kind'] === Lease.kind ? PORTS : ADDRESSES
}

function selectorOf(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map((label) => label.join('='))
    .join()
}

function lacksAddress(service: Service): boolean {
  const { type, clusterIP } = service.spec
  return (
    type !== 'ExternalName' && clusterIP !== 'None' && addressesOf(asJson(service)).length === 0
  )
}
