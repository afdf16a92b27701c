import type { Pod } from '../../../api/generated/core.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import type { PlanClusterObjectsCopy } from '../copy.ts'
import {
  HAZARDS,
  refText,
  type PredictedRefusedWrite,
  type PlanHazard,
  type ChangeImpactPlan,
} from '../model/index.ts'
import { UNSTARTABLE } from '../sandbox/stand-ins.ts'
import type { PlannedHelmOrKubectlWrites } from '../tools/script.ts'
import { byRef, refOf, workloadOf, type PlanSandboxChangeHistory } from './course.ts'
import { cutsOf } from './cuts.ts'
import { dataEffects, deletedObjects, movedClaims, strandedClaims } from './losses.ts'
import { bereftPods, outagesOf, waitingPods, workloadEffects } from './pods.ts'
import { roomOnNodes } from './room.ts'
import { doubtfulSecrets, undecidedHazards } from './undecided.ts'
import { about, unknownsOf } from './unknowns.ts'

/** What is known from making a change, before anything follows from it. */
export type ImmediatePlanResults = Pick<ChangeImpactPlan, 'steps' | 'blocks' | 'unknowns'>

/** Describes what followed a change. */
export function reportOf(
  copy: PlanClusterObjectsCopy,
  made: ImmediatePlanResults,
  course: PlanSandboxChangeHistory,
  {
    loop,
    findings,
    script,
  }: Pick<ChangeImpactPlan, 'loop' | 'findings'> & { readonly script: PlannedHelmOrKubectlWrites },
): ChangeImpactPlan {
  const { steps } = made
  const workloads = workloadEffects(course)
  const hooks = new Set(steps.filter(({ action }) => action === 'hook').map(refText))
  const deleted = deletedObjects(course)
    .map(refOf)
    .filter((one) => !hooks.has(refText(one)))
    .toSorted(byRef)
  const secrets = doubtfulSecrets(course, script)
  const facts = {
    workloads,
    outages: outagesOf(course, workloads),
    unschedulable: waitingPods(course, (pod) => messageOf(pod, 'PodScheduled', 'Unschedulable')),
    unstartable: [
      ...waitingPods(course, (pod) => messageOf(pod, 'Ready', UNSTARTABLE)),
      ...bereftPods(course, deleted),
    ],
    blocks: [...made.blocks, ...blocksOf(course)],
    findings,
    cuts: cutsOf(course),
    deleted,
    data: [...dataEffects(course), ...strandedClaims(course), ...movedClaims(course)],
    nodes: roomOnNodes(course),
    loop,
    unknowns: [
      ...made.unknowns,
      ...about(
        secrets,
        (list) =>
          'Pods need these objects, ' +
          `which are not in the manifests and which Helm may delete: ${list}.`,
      ),
      ...unknownsOf(copy, course, { steps, workloads, deleted }),
    ],
  }
  const has: Record<PlanHazard, boolean> = {
    outage: facts.outages.length > 0 || findings.some(({ isOutage }) => isOutage),
    unschedulable: facts.unschedulable.some(({ isNew }) => isNew),
    'data-loss': facts.data.some(({ fate }) => fate !== 'retained' && fate !== 'moved'),
    blocked: [...facts.blocks, ...facts.unstartable].some(({ isNew }) => isNew),
    cut: facts.cuts.length > 0,
    unsettled: loop !== undefined,
    broken: findings.length > 0,
  }
  const hazards = HAZARDS.filter((hazard) => has[hazard])
  const pruning = { prunes: script.dropped !== undefined, risksSecrets: secrets.length > 0 }
  const undecided = undecidedHazards(copy, { steps, workloads }, pruning).filter(
    ({ hazard }) => !has[hazard],
  )
  return { steps, hazards, undecided, ...facts }
}

/** What has refused a create, by the server's message. */
export function refuserIn(message: string): PredictedRefusedWrite['by'] {
  return /(exceeded|failed) quota/.test(message) ? 'quota' : 'admission'
}

function blocksOf({
  before,
  after,
  everything,
}: PlanSandboxChangeHistory): readonly PredictedRefusedWrite[] {
  const blocks = after.refusals.flatMap(({ uid, isEviction, message }) => {
    const object = after.objects.get(uid)
    const by = isEviction ? 'budget' : refuserIn(message)
    const isNew = !before.refusals.some((old) => old.uid === uid)
    // The refused pod's name is random.
    const cause = message.replace(/^pods "[^"]*" is forbidden: /, '')
    return object ? ({ ...workloadOf(object, everything), by, message: cause, isNew } as const) : []
  })
  const distinct = new Map(blocks.map((block) => [`${refText(block)} ${block.by}`, block]))
  return [...distinct.values()].toSorted(byRef)
}

function messageOf({ status }: Pod, type: string, reason: string): string | undefined {
  const condition = conditionOf(status.conditions, type)
  // What preemption has tried doubles the scheduler's message, and names no other cause.
  return condition?.reason === reason
    ? condition.message?.replace(/ (no new claims|preemption:).*/, '')
    : undefined
}
