import { Pod, type PodResourceClaim } from '../../api/generated/core.ts'
import {
  isReservedFor,
  ownershipProblem,
  POD_CLAIM_NAME,
  podClaimsOf,
  reservedFor,
} from '../../api/objects/devices.ts'
import { controllerReference } from '../../api/objects/owners.ts'
import { isActive } from '../../api/objects/pods.ts'
import { keyOf, keysOf, type KubeObject } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import { CLAIM_TEMPLATES, RESOURCE_CLAIMS } from '../../client/cache/devices.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type Controller,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { create, patch, update, type Write } from '../../client/runner/writes.ts'

/** The name of both controllers that upstream has as one. */
export const CLAIM_CONTROLLER = {
  name: 'resourceclaim-controller',
  component: 'resource_claim',
} as const

/** Pods by `NAMESPACE/NAME` of each claim and each template that they name. */
const PODS_BY_SOURCE: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: ({ metadata, spec }) =>
    (spec.resourceClaims ?? []).map(
      (one) => `${metadata.namespace}/${one.resourceClaimName ?? one.resourceClaimTemplateName}`,
    ),
}

/** Makes a pod's claims from their templates, and reserves those of a pod that came with a node. */
export const podClaims: Controller = defineController({
  ...CLAIM_CONTROLLER,
  for: Pod,
  wakesOn: ({ spec }) => spec.resourceClaims !== undefined,
  owns: [RESOURCE_CLAIMS],
  watches: [CLAIM_TEMPLATES, RESOURCE_CLAIMS].map((resource) =>
    watch<KubeObject>(resource, (now, _, view) =>
      now ? keysOf(view.find(PODS_BY_SOURCE, keyOf(now.metadata))) : [],
    ),
  ),
  plan(pod, context) {
    if (!isActive(pod)) return {}
    const owned = context.owned(RESOURCE_CLAIMS)
    const open = (pod.spec.resourceClaims ?? []).filter(({ name, resourceClaimTemplateName }) => {
      const known = pod.status.resourceClaimStatuses?.find((one) => one.name === name)
      const isThere = owned.some(({ metadata }) => metadata.name === known?.resourceClaimName)
      const isSettled = known !== undefined && (known.resourceClaimName === undefined || isThere)
      return resourceClaimTemplateName !== undefined && !isSettled
    })
    const plans = open.map((entry): ReconcilePlan<never, never> => {
      const made = owned.find(
        ({ metadata }) => metadata.annotations?.[POD_CLAIM_NAME] === entry.name,
      )
      if (made === undefined) return planClaim(pod, entry, context)
      const status = {
        resourceClaimStatuses: [{ name: entry.name, resourceClaimName: made.metadata.name }],
      }
      return {
        writes: [patch(Pod, pod, { status }, { type: 'strategic-merge', subresource: 'status' })],
      }
    })
    return {
      writes: [...plans.flatMap(({ writes = [] }) => writes), ...reservations(pod, context)],
      events: plans.flatMap(({ events = [] }) => events),
    }
  },
})

function planClaim(
  pod: Pod,
  entry: PodResourceClaim,
  view: InformerCacheReader,
): ReconcilePlan<never, never> {
  const { namespace, name } = pod.metadata
  const onFailure = (problem: string): KubeEventDraft =>
    warning('FailedResourceClaimCreation', `PodResourceClaim ${entry.name}: ${problem}`)
  const templateName = entry.resourceClaimTemplateName ?? ''
  const template = view.get(CLAIM_TEMPLATES, { namespace, name: templateName })?.spec
  if (template === undefined)
    return { events: [onFailure(`resource claim template "${templateName}" not found`)] }
  const metadata = {
    namespace,
    generateName: `${name.slice(0, 36).replace(/[.-]+$/, '')}-${entry.name.slice(0, 20)}-`,
    labels: template.metadata.labels,
    annotations: { ...template.metadata.annotations, [POD_CLAIM_NAME]: entry.name },
    ownerReferences: [controllerReference(pod)],
  }
  return { writes: [create(RESOURCE_CLAIMS, { metadata, spec: template.spec }, { onFailure })] }
}

/** The scheduler reserves the claims of the pods that it binds. */
function reservations(pod: Pod, view: InformerCacheReader): readonly Write[] {
  if (pod.spec.nodeName === undefined) return []
  return podClaimsOf(pod).flatMap((use) => {
    const claim = view.get(RESOURCE_CLAIMS, {
      namespace: pod.metadata.namespace,
      name: use.name ?? '',
    })
    if (claim?.status.allocation === undefined || isReservedFor(claim, pod)) return []
    if (ownershipProblem(pod, claim, use) !== undefined) return []
    return [update(RESOURCE_CLAIMS, reservedFor(claim, pod), { subresource: 'status' })]
  })
}
