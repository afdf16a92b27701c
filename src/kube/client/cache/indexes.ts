import { Pod, Service } from '../../api/generated/core.ts'
import { VolumeAttachment } from '../../api/generated/storage.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { keyOf, type KubeObject, type Resource } from '../../api/objects/resource.ts'
import { hasLabels, type ObjectLabels } from '../../api/objects/selectors.ts'
import { claimNamesOf } from '../../api/objects/volumes.ts'
import type { InformerIndex } from './informer-cache.ts'
import type { InformerCacheReader } from './view.ts'

/** Pods by `spec.nodeName`. Unscheduled pods have the empty term. */
export const PODS_BY_NODE: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: ({ spec }) => [spec.nodeName ?? ''],
}

/** Attachments by the name of their PersistentVolume. */
export const ATTACHMENTS_BY_VOLUME: InformerIndex<VolumeAttachment> = {
  resource: VolumeAttachment,
  termsOf: ({ spec: { source } }) =>
    source.persistentVolumeName ? [source.persistentVolumeName] : [],
}

/** One label of the selector is enough to find a Service from any pod that it selects. */
const SERVICES_BY_LABEL: InformerIndex<Service> = {
  resource: Service,
  termsOf: ({ metadata, spec }) => labelTerms(metadata.namespace, spec.selector).slice(0, 1),
}

/** The Services that have a selector which matches a pod. */
export function servicesSelecting(
  { metadata }: Pod,
  view: InformerCacheReader,
): readonly Service[] {
  return labelTerms(metadata.namespace, metadata.labels)
    .flatMap((term) => view.find(SERVICES_BY_LABEL, term))
    .filter(({ spec }) => hasLabels(metadata.labels, spec.selector))
}

/** One term for each of these labels in a namespace. */
export function labelTerms(namespace: string, labels: ObjectLabels = {}): readonly string[] {
  return Object.entries(labels).map(([key, value]) => `${namespace}/${key}=${value}`)
}

/** Objects by {@link controllerTerm}. */
export function byController<Type extends KubeObject>(
  resource: Resource<Type>,
): InformerIndex<Type> {
  return { resource, termsOf: controllerTerms }
}

/** The term of the objects in a namespace that have this controller, or none if `uid` is absent. */
export function controllerTerm(namespace = '', uid = ''): string {
  return `${namespace}/${uid}`
}

function controllerTerms(object: KubeObject): readonly string[] {
  return [controllerTerm(object.metadata.namespace, controllerOf(object)?.uid)]
}

/** Pods by the keys of the claims that they use. */
export const PODS_BY_CLAIM: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: (pod) =>
    claimNamesOf(pod).map((name) => keyOf({ namespace: pod.metadata.namespace, name })),
}
