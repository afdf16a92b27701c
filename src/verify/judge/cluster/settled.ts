import { HorizontalPodAutoscaler } from '../../../kube/api/generated/autoscaling.ts'
import { Endpoints, Node, Pod, ResourceQuota, Service } from '../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../kube/api/generated/discovery.ts'
import { PodDisruptionBudget } from '../../../kube/api/generated/policy.ts'
import { ResourceClaim } from '../../../kube/api/generated/resource.ts'
import { VolumeAttachment } from '../../../kube/api/generated/storage.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import { isDeleting, keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { hasLabels, selectorMatches } from '../../../kube/api/objects/selectors.ts'
import { settledAutoscaler } from './autoscaler-rules.ts'
import { expectations, type KubeInvariantCheck, type FoundAndWantedValues } from './check.ts'
import { settledClaim } from './device-rules.ts'
import { exists, type KubeObjectHistory } from './kube-object-history.ts'
import { isHealthy } from './pod-facts.ts'
import { settledProbes } from './probe-rules.ts'
import { settledQuota } from './quota-rules.ts'
import { settledWorkloads } from './settled-workloads.ts'
import { settledAttachment } from './volume-rules.ts'

/**
 * Checks that the cluster is in its declared state. That assumes room for all pods, no broken
 * template, no paused or suspended workload, and only suspended CronJobs.
 */
export function judgeSettled(history: KubeObjectHistory): readonly KubeInvariantCheck[] {
  return [
    ...expectations(history, Node, node),
    ...expectations(history, Pod, pod),
    ...settledProbes(history),
    ...settledWorkloads(history),
    ...expectations(history, Service, service),
    ...expectations(history, PodDisruptionBudget, budget),
    ...expectations(history, ResourceQuota, settledQuota),
    ...expectations(history, ResourceClaim, settledClaim),
    ...expectations(history, HorizontalPodAutoscaler, settledAutoscaler),
    ...expectations(history, VolumeAttachment, settledAttachment),
    ...history.all().flatMap((object) => leftover(object, history)),
  ]
}

function node({ spec, status }: Node): FoundAndWantedValues {
  return {
    'condition Ready': [isTrue(status.conditions, 'Ready'), true],
    taints: [(spec.taints ?? []).map(({ key }) => key).join(), ''],
  }
}

function pod({ metadata, spec }: Pod): FoundAndWantedValues {
  return {
    'a node': [spec.nodeName !== undefined, true],
    finalizers: [(metadata.finalizers ?? []).join(), ''],
  }
}

function service(owner: Service, history: KubeObjectHistory): FoundAndWantedValues {
  const { metadata, spec } = owner
  if (spec.selector === undefined) return {}
  const wanted = healthyPods(history, owner)
    .filter((one) => hasLabels(one.metadata.labels, spec.selector))
    .map(({ status }) => status.podIP ?? '')
  const sliced = history
    .owned(EndpointSlice, owner)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ addresses, conditions }) => (conditions.ready === true ? addresses : []))
  const endpoints = history.named(Endpoints, keyOf(metadata)).find(exists)?.object
  const listed = (endpoints?.subsets ?? []).flatMap(({ addresses = [] }) => addresses)
  return {
    'addresses in EndpointSlices': [sorted(sliced), sorted(wanted)],
    'addresses in Endpoints': [sorted(listed.map(({ ip }) => ip)), sorted(wanted)],
  }
}

function budget(owner: PodDisruptionBudget, history: KubeObjectHistory): FoundAndWantedValues {
  const { metadata, spec, status } = owner
  const healthy = healthyPods(history, owner).filter((one) =>
    selectorMatches(spec.selector, one.metadata.labels),
  ).length
  const disrupted = Object.keys(status.disruptedPods ?? {}).join()
  // Without a living owner of each pod, the number that maxUnavailable refers to is unknown.
  if (typeof spec.minAvailable !== 'number') return { 'disrupted pods': [disrupted, ''] }
  return {
    'observed generation': [status.observedGeneration, metadata.generation],
    'status.currentHealthy': [status.currentHealthy, healthy],
    'allowed disruptions': [status.disruptionsAllowed, Math.max(0, healthy - spec.minAvailable)],
    'disrupted pods': [disrupted, ''],
  }
}

function leftover(object: KubeObject, history: KubeObjectHistory): readonly KubeInvariantCheck[] {
  const { name, ownerReferences = [], finalizers = [] } = object.metadata
  const failed = (what: string): readonly KubeInvariantCheck[] => {
    const text = `${object.kind} ${name} ${what}`
    return [{ rule: 'settled', holds: false, text, objects: [object] }]
  }
  if (isDeleting(object)) return failed(`is still being deleted; finalizers: ${finalizers.join()}`)
  const gone = ownerReferences.find(({ uid }) => history.withUid(uid)?.goneAt !== undefined)
  return gone === undefined ? [] : failed(`is owned by ${gone.kind} ${gone.name}, which is gone`)
}

function healthyPods(history: KubeObjectHistory, { metadata }: KubeObject): readonly Pod[] {
  const pods = history.list(Pod)
  return pods.filter((one) => one.metadata.namespace === metadata.namespace && isHealthy(one))
}

function sorted(addresses: readonly string[]): string {
  return `[${addresses.toSorted().join()}]`
}
