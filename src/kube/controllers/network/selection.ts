import { Pod, type Service } from '../../api/generated/core.ts'
import { isReady, isTerminal } from '../../api/objects/pods.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasLabels, hasSameLabels } from '../../api/objects/selectors.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import { labelTerms, servicesSelecting } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'

const PODS_BY_LABEL: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: ({ metadata }) => labelTerms(metadata.namespace, metadata.labels),
}

/** Whether the Service's endpoints are derived from pods. */
export function selectsPods(service: Service): boolean {
  return selectorTerms(service).length > 0
}

/** The pods of a Service that have an address and have not finished. */
export function podsOf(service: Service, view: InformerCacheReader): readonly Pod[] {
  const [term = ''] = selectorTerms(service)
  return view.find(PODS_BY_LABEL, term).filter((pod) => isBackend(pod) && selects(service, pod))
}

/** The keys of the Services whose endpoints a change of a pod affects. */
export function servicesOfPod(
  now: Pod | undefined,
  before: Pod | undefined,
  view: InformerCacheReader,
): string[] {
  const versions = [now, before].filter((pod): pod is Pod => pod !== undefined && isBackend(pod))
  const [a, b] = versions
  if (a !== undefined && b !== undefined && isSameBackend(a, b)) return []
  return versions.flatMap((pod) =>
    servicesSelecting(pod, view)
      .filter(selectsPods)
      .map(({ metadata }) => keyOf(metadata)),
  )
}

function selects({ spec }: Service, { metadata }: Pod): boolean {
  return hasLabels(metadata.labels, spec.selector)
}

function isBackend(pod: Pod): boolean {
  return (pod.status.podIP !== undefined || pod.status.podIPs !== undefined) && !isTerminal(pod)
}

/** Ports, host name and node cannot change once a pod has an address. */
function isSameBackend(a: Pod, b: Pod): boolean {
  return (
    a.metadata.uid === b.metadata.uid &&
    isReady(a) === isReady(b) &&
    isDeleting(a) === isDeleting(b) &&
    a.status.podIP === b.status.podIP &&
    isSame(a.status.podIPs, b.status.podIPs) &&
    hasSameLabels(a, b)
  )
}

function selectorTerms({ metadata, spec }: Service): readonly string[] {
  return spec.type === 'ExternalName' ? [] : labelTerms(metadata.namespace, spec.selector)
}
