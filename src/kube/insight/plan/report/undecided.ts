import { Pod, Secret } from '../../../api/generated/core.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { groupResource } from '../../../client/discovery.ts'
import { CONTROLLERS } from '../../../controllers/index.ts'
import type { PlanClusterObjectsCopy } from '../copy.ts'
import { HAZARDS, refText, type PlanHazard, type ChangeImpactPlan } from '../model/index.ts'
import { needsOf } from '../needs.ts'
import { placedRef, type PlannedHelmOrKubectlWrites } from '../tools/script.ts'
import { allOf, type PlanSandboxChangeHistory } from './course.ts'

const WORKLOADS = [
  'Deployment',
  'ReplicaSet',
  'StatefulSet',
  'DaemonSet',
  'Job',
  'ReplicationController',
]

/** The Secrets that pods need, and that an upgrade may delete unseen. */
export function doubtfulSecrets(
  { after }: PlanSandboxChangeHistory,
  { placed, unlistedIn = [] }: PlannedHelmOrKubectlWrites,
): readonly string[] {
  const written = new Set(placed.map(placedRef).map(refText))
  return allOf(after, Pod)
    .filter((pod) => isActive(pod) && unlistedIn.includes(pod.metadata.namespace ?? ''))
    .flatMap(needsOf)
    .filter(({ kind }) => kind === Secret.kind)
    .map(refText)
    .filter((secret) => !written.has(secret))
}

/** The hazards that a plan cannot rule out, each with the resources that the user may not list. */
export function undecidedHazards(
  { unread }: PlanClusterObjectsCopy,
  { steps, workloads }: Pick<ChangeImpactPlan, 'steps' | 'workloads'>,
  { prunes, risksSecrets }: { readonly prunes: boolean; readonly risksSecrets: boolean },
): ChangeImpactPlan['undecided'] {
  const changed = steps.filter(({ action }) => action !== 'unchanged')
  const kinds = new Set([...changed, ...workloads].map(({ kind }) => kind))
  const touchesPods = workloads.length > 0 || WORKLOADS.some((kind) => kinds.has(kind))
  const deletes = changed.some(({ action }) => action === 'delete') || kinds.has('StatefulSet')
  const drains = changed.some(({ action }) => action === 'drain')
  // A workload's controller does not run without all that it reads, and then nothing follows.
  const ofControllers = CONTROLLERS.filter((one) => one.for && WORKLOADS.includes(one.for.kind))
    .filter((one) => kinds.has(one.for?.kind ?? ''))
    .flatMap(({ watches }) => watches.map(({ resource }) => groupResource(resource)))
  const when = (matters: boolean, ...names: string[]): string[] => (matters ? names : [])
  const own: Record<PlanHazard, readonly string[]> = {
    outage: when(touchesPods, 'services.'),
    unschedulable: when(
      touchesPods,
      'nodes.',
      'persistentvolumes.',
      'storageclasses.storage.k8s.io',
    ),
    'data-loss': when(deletes || prunes, 'persistentvolumeclaims.'),
    blocked: [
      ...when(touchesPods, 'resourcequotas.'),
      ...when(drains, 'poddisruptionbudgets.policy'),
    ],
    cut: when(touchesPods || kinds.has('NetworkPolicy'), 'networkpolicies.networking.k8s.io'),
    unsettled: [],
    broken: when(changed.length > 0, 'services.', 'configmaps.', 'ingresses.networking.k8s.io'),
  }
  return HAZARDS.flatMap((hazard) => {
    const lacking = [...new Set([...ofControllers, ...own[hazard]])].filter((name) =>
      unread.has(name),
    )
    // The user may list the Secrets of other namespaces.
    if (hazard === 'blocked' && risksSecrets) lacking.push('secrets.')
    return lacking.length === 0
      ? []
      : { hazard, needs: lacking.map((name) => name.replace(/\.$/, '')) }
  })
}
