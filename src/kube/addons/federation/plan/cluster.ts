import type { Condition } from '../../../api/generated/meta.ts'
import { conditionOf, withCondition } from '../../../api/objects/conditions.ts'
import { isDeleting } from '../../../api/objects/resource.ts'
import { normal, warning } from '../../../client/event-recorder.ts'
import type { PlanFor } from '../../../client/runner/controller.ts'
import { hasFinalizer, updateFinalizer } from '../../../client/runner/finalizers.ts'
import { COPIES_FINALIZER, KEEP_COPIES, MemberCluster } from '../resources.ts'
import { unknownCopiesText, type MemberClusterInventoryPlan } from './inventory.ts'
import type { MemberClusterHealth } from './observation.ts'

/** What the plan for a MemberCluster depends on. */
export interface MemberClusterReconcileInput extends Pick<
  MemberClusterInventoryPlan,
  'inventory' | 'unknownCopies'
> {
  readonly health: MemberClusterHealth
  readonly server: string | undefined
  readonly version: string | undefined
  /** Whether the hub sees that the member has no copies. */
  readonly isEmpty: boolean
}

/** Whether a cluster is leaving, and its copies are to be deleted. */
export function isBeingEmptied(cluster: MemberCluster): boolean {
  return isDeleting(cluster) && cluster.metadata.annotations?.[KEEP_COPIES] !== 'true'
}

/** Reports the health of a member, and holds its object until its copies are gone. */
export function planCluster(
  cluster: MemberCluster,
  facts: MemberClusterReconcileInput,
  now: number,
): PlanFor<MemberCluster> {
  const { metadata, status } = cluster
  const { health, server, version = status?.version, isEmpty, inventory, unknownCopies } = facts
  const { generation } = metadata
  const isHeld = hasFinalizer(cluster, COPIES_FINALIZER)
  const holds = !isDeleting(cluster) || (isHeld && isBeingEmptied(cluster) && !isEmpty)
  const change = updateFinalizer(MemberCluster, cluster, holds ? 'add' : 'remove', COPIES_FINALIZER)
  const writes = holds === isHeld ? [] : [change]
  if (!holds || health.state === 'Connecting') return { writes }
  const { reason, message } = health
  const isUp = health.state === 'Up'
  const ready = { type: 'Ready', status: isUp ? 'True' : 'False', reason, message }
  const isNew = conditionOf(status?.conditions, 'Ready')?.reason !== reason
  const next = { ...ready, observedGeneration: generation }
  const events = isNew ? [(isUp ? normal : warning)(reason, message)] : []
  if (unknownCopies.some((entry) => !status?.unknownCopies?.includes(entry))) {
    events.push(warning('UnknownCopies', unknownCopiesText(unknownCopies)))
  }
  return {
    writes,
    status: {
      server,
      version,
      inventory,
      unknownCopies,
      conditions: withCondition<Condition>(status?.conditions, next, now),
    },
    events,
  }
}
