import type { Condition } from '../../api/generated/meta.ts'
import { conditionOf, withCondition } from '../../api/objects/conditions.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { update, type Write } from '../../client/runner/writes.ts'
import type { AnyGatewayRoute, ParentRef, RouteParentStatus } from './types.ts'

/** Why a condition is false. */
export interface GatewayConditionProblem {
  readonly reason: string
  readonly message: string
}

/** For each type of condition its problem, or `undefined` if it is true. */
export type GatewayConditionProblems = Readonly<Record<string, GatewayConditionProblem | undefined>>

/** Tells a problem from the result that stands in its place. */
export function isProblem(result: object): result is GatewayConditionProblem {
  return 'reason' in result
}

/** The conditions that state these verdicts about an object. Those of other types are dropped. */
export function conditionsOf(
  verdicts: GatewayConditionProblems,
  before: readonly Condition[] | undefined,
  { object, now }: { readonly object: KubeObject; readonly now: number },
): readonly Condition[] {
  return Object.entries(verdicts).flatMap(([type, problem]) => {
    const old = conditionOf(before, type)
    const next: Condition = {
      type,
      // Conflicted is the one condition that is true for a problem.
      status: (problem === undefined) === (type === 'Conflicted') ? 'False' : 'True',
      reason: problem?.reason ?? (type === 'Conflicted' ? 'NoConflicts' : type),
      message: problem?.message ?? '',
      observedGeneration: object.metadata.generation,
    }
    return withCondition(old && [old], next, now)
  })
}

/** A warning for each problem that the conditions do not state yet. */
export function newWarnings(
  verdicts: GatewayConditionProblems,
  before: readonly Condition[] | undefined,
  about: KubeObject,
): readonly KubeEventDraft[] {
  const known = new Set(before?.map(({ message }) => message))
  return Object.values(verdicts).flatMap((problem) => {
    if (problem === undefined || problem.reason === 'Pending' || known.has(problem.message))
      return []
    known.add(problem.message)
    return [{ ...warning(problem.reason, problem.message), about }]
  })
}

/**
 * Replaces what one controller says in a route's status, and keeps what others say. The write
 * carries the route's resourceVersion, so two controllers never undo each other.
 */
export function planRouteStatus(
  resource: Resource<AnyGatewayRoute>,
  route: AnyGatewayRoute,
  controllerName: string,
  parents: readonly {
    readonly parentRef: ParentRef
    readonly verdicts: GatewayConditionProblems
  }[],
  now: number,
): { readonly writes: readonly Write[]; readonly events: readonly KubeEventDraft[] } {
  const all = route.status?.parents ?? []
  const before = all.filter((parent) => parent.controllerName === controllerName)
  const events: KubeEventDraft[] = []
  const ours = parents.map(({ parentRef, verdicts }): RouteParentStatus => {
    const old = before.find((parent) => isSame(parent.parentRef, parentRef))?.conditions
    events.push(...newWarnings(verdicts, old, route))
    const conditions = conditionsOf(verdicts, old, { object: route, now })
    return { parentRef, controllerName, conditions }
  })
  if (isSame(before, ours)) return { writes: [], events }
  const status = { parents: [...all.filter((parent) => !before.includes(parent)), ...ours] }
  return { writes: [update(resource, { ...route, status }, { subresource: 'status' })], events }
}
