import { Pod } from '../../../kube/api/generated/core.ts'
import { ResourceClaim } from '../../../kube/api/generated/resource.ts'
import { isTerminal } from '../../../kube/api/objects/pods.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import type { KubeInvariantCheck, FoundAndWantedValues } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** No device is in two claims, and a claim keeps its devices while a pod may run on them. */
export function* judgeAllocation(
  { lifetime, before, now }: ObjectTransition<ResourceClaim>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const old = devicesOf(before)
  const own = devicesOf(now)
  if (old.join() === own.join()) return
  const { object: claim } = lifetime
  const rivals = history
    .list(ResourceClaim)
    .filter((other) => other !== now && devicesOf(other).some((one) => own.includes(one)))
  yield {
    rule: 'device',
    holds: rivals.length === 0,
    text: `two claims have ${own.join()}`,
    objects: [claim, ...rivals],
  }
  if (old.length === 0) return
  const users = history
    .list(Pod)
    .filter(
      (pod) =>
        pod.spec.nodeName !== undefined &&
        !isTerminal(pod) &&
        claimKeysOf(pod).includes(keyOf(claim.metadata)),
    )
  const text = `a claim lost ${old.join()} while a pod has it`
  yield { rule: 'device', holds: users.length === 0, text, objects: [claim, ...users] }
}

/** A pod is bound only with its claims reserved for it, and to the node of their devices. */
export function* judgeClaimedBinding(
  { before, now }: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (now?.spec.nodeName === undefined || before?.spec.nodeName !== undefined) return
  for (const key of claimKeysOf(now)) {
    const claim = history.named(ResourceClaim, key).at(-1)?.object
    const { allocation, reservedFor = [] } = claim?.status ?? {}
    // In the simulator a pool has the name of its node.
    const isNear = allocation?.devices.results?.every(({ pool }) => pool === now.spec.nodeName)
    const holds = isNear === true && reservedFor.some(({ uid }) => uid === now.metadata.uid)
    yield {
      rule: 'device',
      holds,
      text: `a pod was bound without the devices of ${key}`,
      objects: claim ? [now, claim] : [now],
    }
  }
}

/** All pods with claims end by themselves, so at rest no claim has devices. */
export function settledClaim(claim: ResourceClaim): FoundAndWantedValues {
  return {
    devices: [devicesOf(claim).join(), ''],
    owners: [claim.metadata.ownerReferences?.length ?? 0, 0],
  }
}

function devicesOf(claim: ResourceClaim | undefined): readonly string[] {
  return (claim?.status.allocation?.devices.results ?? []).map(
    ({ pool, device }) => `${pool}/${device}`,
  )
}

function claimKeysOf({ metadata: { namespace }, spec, status }: Pod): readonly string[] {
  return (spec.resourceClaims ?? []).map(({ name, resourceClaimName }) => {
    const made = status.resourceClaimStatuses?.find((one) => one.name === name)?.resourceClaimName
    return `${namespace}/${resourceClaimName ?? made}`
  })
}
