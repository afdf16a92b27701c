import {
  boundsOf,
  parseAddress,
  parseNetwork,
  type ParsedIpAddress,
} from '../../../base/net/addresses.ts'
import { IPAddress, ServiceCIDR } from '../../api/generated/networking.ts'
import { withCondition } from '../../api/objects/conditions.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'

const FINALIZER = 'networking.k8s.io/service-cidr-finalizer'
/** An API server that has not seen the deletion yet may still allocate from the range. */
const GRACE_MS = 10_000
const READY = {
  type: 'Ready',
  status: 'True',
  reason: '',
  message: 'Kubernetes Service CIDR is ready',
}
const IN_USE = {
  type: 'Ready',
  status: 'False',
  reason: 'Terminating',
  message:
    'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ' +
    'ServiceCIDR',
}

/** Blocks the deletion of a ServiceCIDR while it is the only one that covers an allocated IP. */
export const serviceCidrController: Controller = defineController({
  name: 'service-cidr-controller',
  for: ServiceCIDR,
  watches: [
    watch(ServiceCIDR, (_now, _before, view) => terminating(view)),
    watch(IPAddress, (_now, _before, view) => terminating(view)),
  ],
  plan(range, context) {
    const { now } = context
    const { conditions } = range.status
    const isHeld = hasFinalizer(range, FINALIZER)
    if (!isDeleting(range)) {
      const writes = isHeld ? [] : [addFinalizer(ServiceCIDR, range, FINALIZER)]
      return { writes, status: { conditions: withCondition(conditions, READY, now) } }
    }
    if (!isHeld) return {}
    if (isNeeded(range, context)) {
      return { status: { conditions: withCondition(conditions, IN_USE, now) } }
    }
    const wakeAt = Date.parse(range.metadata.deletionTimestamp ?? '') + GRACE_MS
    return wakeAt > now ? { wakeAt } : { writes: [removeFinalizer(ServiceCIDR, range, FINALIZER)] }
  },
})

function terminating(view: InformerCacheReader): readonly string[] {
  return view
    .list(ServiceCIDR)
    .filter(isDeleting)
    .map(({ metadata }) => metadata.name)
}

/** Whether the IP of a Service lies in this ServiceCIDR and in no other that remains. */
function isNeeded(range: ServiceCIDR, view: InformerCacheReader): boolean {
  const others = view.list(ServiceCIDR).filter((other) => !isDeleting(other))
  return view.list(IPAddress).some(({ metadata: { name, labels } }) => {
    if (labels?.['ipaddress.kubernetes.io/managed-by'] !== 'ipallocator.k8s.io') return false
    const address = parseAddress(name)
    if (address === undefined || !covers(range, address)) return false
    return !others.some((other) => covers(other, address))
  })
}

/** A range never allocates its network address, nor with IPv4 its broadcast address. */
function covers(
  { spec: { cidrs = [] } }: ServiceCIDR,
  { family, value }: ParsedIpAddress,
): boolean {
  return cidrs.some((text) => {
    const network = parseNetwork(text)
    if (network?.address.family !== family) return false
    const [lowest, highest] = boundsOf(network)
    return value > lowest && (family === 'IPv4' ? value < highest : value <= highest)
  })
}
