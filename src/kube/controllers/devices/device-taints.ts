import { Pod } from '../../api/generated/core.ts'
import type { DeviceRequestAllocationResult, ResourceClaim } from '../../api/generated/resource.ts'
import { isReservedFor, taintsOf, tolerationsOf } from '../../api/objects/devices.ts'
import { isActive } from '../../api/objects/pods.ts'
import { keyOf } from '../../api/objects/resource.ts'
import {
  RESOURCE_CLAIMS,
  RESOURCE_SLICES,
  SLICES_BY_POOL,
  TAINT_RULES,
} from '../../client/cache/devices.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { normal } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { remove, update } from '../../client/runner/writes.ts'
import { withDisruptionTarget } from '../nodes/disruption-mark.ts'
import { CLAIMS_BY_POD } from './claim-release.ts'

/** Deletes a pod when its claim's toleration of a `NoExecute` taint on a device has run out. */
export const deviceTaintEviction: Controller = defineController({
  name: 'device-taint-eviction-controller',
  for: Pod,
  wakesOn: ({ metadata }, _, view) => view.find(CLAIMS_BY_POD, metadata.uid).length > 0,
  watches: [
    watch(RESOURCE_CLAIMS, (now) => (now ? usersOf(now) : [])),
    watch(TAINT_RULES, (now, _, view) => (now ? view.list(RESOURCE_CLAIMS).flatMap(usersOf) : [])),
    watch(RESOURCE_SLICES, (now, _, view) => {
      const isTainted = now?.spec.devices?.some(({ taints }) => taints !== undefined)
      return isTainted === true ? view.list(RESOURCE_CLAIMS).flatMap(usersOf) : []
    }),
  ],
  plan(pod, context) {
    if (!isActive(pod) || pod.spec.nodeName === undefined) return {}
    const claims = context
      .find(CLAIMS_BY_POD, pod.metadata.uid)
      .filter((one) => isReservedFor(one, pod))
    const results = claims.flatMap(({ status }) => status.allocation?.devices.results ?? [])
    const dueAt = Math.min(...results.map((result) => evictionTime(result, context)))
    if (context.now < dueAt) return { wakeAt: dueAt }
    const message = 'Device Taint manager: deleting due to NoExecute taint'
    const marked = withDisruptionTarget(pod, 'DeletionByDeviceTaintManager', message, context.now)
    const onSuccess = () => normal('DeviceTaintManagerEviction', 'Marking for deletion')
    return {
      writes: [update(Pod, marked, { subresource: 'status' }), remove(Pod, pod, { onSuccess })],
    }
  },
})

function usersOf({ metadata: { namespace }, status }: ResourceClaim): readonly string[] {
  return (status.reservedFor ?? []).map(({ name }) => keyOf({ namespace, name }))
}

/** When a device no longer suits its claim, in Unix milliseconds. Infinity if it stays suitable. */
function evictionTime(result: DeviceRequestAllocationResult, view: InformerCacheReader): number {
  const slices = view.find(SLICES_BY_POOL, `${result.driver}/${result.pool}`)
  const device = slices
    .toSorted((a, b) => b.spec.pool.generation - a.spec.pool.generation)
    .flatMap(({ spec }) => spec.devices ?? [])
    .find(({ name }) => name === result.device)
  const times = taintsOf(result, device, view.list(TAINT_RULES))
    .filter(({ effect }) => effect === 'NoExecute')
    .map((taint) => {
      const seconds = tolerationsOf(taint, result.tolerations).map(
        (one) => one.tolerationSeconds ?? Infinity,
      )
      const since = Date.parse(taint.timeAdded ?? '') || 0
      return seconds.length === 0 ? 0 : since + Math.min(...seconds) * 1000
    })
  return Math.min(...times)
}
