import { Pod } from '../../api/generated/core.ts'
import { PodDisruptionBudget, type PodDisruptionBudgetStatus } from '../../api/generated/policy.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isReady } from '../../api/objects/pods.ts'
import { isDeleting, keyOf, keysOf, type KubeObject } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasSameLabels, selectorMatches } from '../../api/objects/selectors.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
  type PlanFor,
} from '../../client/runner/controller.ts'
import { task, update, type Write } from '../../client/runner/writes.ts'
import { confirm, livePods } from '../confirm.ts'
import { budgetStatus, countHealthy, failedStatus, openEvictions } from './budget-status.ts'
import {
  cachedScale,
  isCached,
  liveScale,
  ownersOf,
  SCALABLE,
  totalScale,
  type DisruptionPodOwner,
  type ScalableWorkload,
  type ExpectedPodCount,
} from './owner-scale.ts'
import { markedPodKeys, resetStaleMark } from './stale-condition.ts'

type ReconciledPdb = PodDisruptionBudget

/** Keeps the status of each PodDisruptionBudget, and resets stale `DisruptionTarget` conditions. */
export const disruption: Controller = defineController({
  name: 'disruption-controller',
  component: 'controllermanager',
  for: PodDisruptionBudget,
  watches: [
    watch(Pod, budgetsOfPod),
    watch(Pod, markedPodKeys),
    ...SCALABLE.map((resource) => watch(resource, budgetsNearOwner)),
  ],
  minIntervalMs: 20,
  planAbsent: resetStaleMark,
  plan(budget, context) {
    const { namespace } = budget.metadata
    const pods = context.list(Pod, namespace).filter((pod) => selects(budget, pod))
    const evictions = openEvictions(budget, pods)
    const expired = evictions.filter(({ expiresAt }) => expiresAt <= context.now)
    const message = `Pod was expected by PDB ${keyOf(budget.metadata)} to be deleted but it wasn't`
    return {
      ...planStatus(budget, pods, context),
      events: [
        ...noticesOnPods(budget, pods),
        ...noticesOnFailure(budget),
        ...expired.map(({ pod }) => ({ ...warning('NotDeleted', message), about: pod })),
      ],
      wakeAt: Math.min(...evictions.map((one) => one.expiresAt).filter((at) => at > context.now)),
    }
  },
})

function planStatus(
  budget: ReconciledPdb,
  pods: readonly Pod[],
  context: ReconcileContext,
): PlanFor<ReconciledPdb> {
  const { now } = context
  const owners = needsScale(budget) ? ownersOf(pods, context) : []
  const scale = totalScale(owners.filter(isCached).map((owner) => cachedScale(owner, context)))
  if (typeof scale !== 'number') {
    return { status: failedStatus(budget, scale.problem, now) }
  }
  const others = owners.filter((owner) => !isCached(owner))
  if (others.length > 0) return { writes: [updateFromLiveScales(budget, scale, others, now)] }
  const isCount = typeof budget.spec.minAvailable === 'number'
  const status = budgetStatus(budget, pods, isCount ? pods.length : scale, now)
  if (status.disruptionsAllowed <= budget.status.disruptionsAllowed) return { status }
  // A cache that is behind can show a pod as ready after its eviction has left `disruptedPods`.
  const check = confirm('the pods are healthy', async (client) => {
    const live = await livePods(client, budget.metadata.namespace, budget.spec.selector)
    return countHealthy(budget, live, now) >= status.currentHealthy
  })
  const raise = update(PodDisruptionBudget, { ...budget, status }, { subresource: 'status' })
  return { writes: [check, raise] }
}

function updateFromLiveScales(
  budget: ReconciledPdb,
  known: ExpectedPodCount,
  owners: readonly DisruptionPodOwner[],
  now: number,
): Write {
  return task('read the scale of the owners', async (client) => {
    const scales = await Promise.all(owners.map((owner) => liveScale(owner, client)))
    const scale = totalScale([known, ...scales])
    const pods = await livePods(client, budget.metadata.namespace, budget.spec.selector)
    const status: PodDisruptionBudgetStatus =
      typeof scale === 'number'
        ? budgetStatus(budget, pods, scale, now)
        : failedStatus(budget, scale.problem, now)
    if (isSame(status, budget.status)) return
    await client.update(PodDisruptionBudget, { ...budget, status }, 'status')
  })
}

/** Read from the stored status, since a plan does not learn the outcome of its live reads. */
function noticesOnFailure({ status }: ReconciledPdb): readonly KubeEventDraft[] {
  const failure = status.conditions?.find(({ reason }) => reason === 'SyncFailed')
  if (failure === undefined) return []
  const message = `Failed to calculate the number of expected pods: ${failure.message}`
  return [warning('CalculateExpectedPodCountFailed', message)]
}

function noticesOnPods(budget: ReconciledPdb, pods: readonly Pod[]): readonly KubeEventDraft[] {
  if (pods.length === 0) return [normal('NoPods', 'No matching pods found')]
  if (!needsScale(budget) || pods.every((pod) => controllerOf(pod) !== undefined)) return []
  const selector = JSON.stringify(budget.spec.selector)
  const message =
    `Pods selected by this PodDisruptionBudget (selector: ${selector})` +
    ' were found to be unmanaged. As a result, the status of the PDB cannot be calculated' +
    ' correctly, which may result in undefined behavior. To account for these pods please set' +
    ' ".spec.minAvailable" field of the PDB to an integer value.'
  return [warning('UnmanagedPods', message)]
}

function needsScale({ spec }: ReconciledPdb): boolean {
  return spec.maxUnavailable !== undefined || typeof spec.minAvailable === 'string'
}

function selects({ spec }: ReconciledPdb, pod: Pod | undefined): boolean {
  return pod !== undefined && selectorMatches(spec.selector, pod.metadata.labels)
}

function budgetsOfPod(
  now: Pod | undefined,
  before: Pod | undefined,
  view: InformerCacheReader,
): string[] {
  const budgets = view.list(PodDisruptionBudget, (now ?? before)?.metadata.namespace)
  if (budgets.length === 0 || (now && before && countsTheSame(now, before))) return []
  const affected = budgets.filter((budget) => selects(budget, now) || selects(budget, before))
  return keysOf(affected)
}

function countsTheSame(a: Pod, b: Pod): boolean {
  if (isReady(a) !== isReady(b) || isDeleting(a) !== isDeleting(b)) return false
  return hasSameLineage(a, b) && hasSameLabels(a, b)
}

function budgetsNearOwner(
  now: ScalableWorkload | undefined,
  before: ScalableWorkload | undefined,
  view: InformerCacheReader,
): string[] {
  if (now && before && now.spec.replicas === before.spec.replicas && hasSameLineage(now, before)) {
    return []
  }
  const budgets = view.list(PodDisruptionBudget, (now ?? before)?.metadata.namespace)
  return keysOf(budgets.filter(needsScale))
}

function hasSameLineage(a: KubeObject, b: KubeObject): boolean {
  return a.metadata.uid === b.metadata.uid && controllerOf(a)?.uid === controllerOf(b)?.uid
}
