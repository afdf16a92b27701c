import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { SchedulerCache } from './scheduler-cache.ts'
import type { SchedulerNodeInfo } from './node-state.ts'
import type { SchedulerPodInfo } from './pod-info.ts'

/** All that the decision about one pod depends on. */
export interface SchedulingAttempt {
  readonly info: SchedulerPodInfo
  readonly nodes: readonly SchedulerNodeInfo[]
  readonly cluster: Pick<SchedulerCache, 'nominatedTo' | 'nodesWith' | 'nodesWithTermsAbout'>
  /** The node on which room was made for the pod. It is tried first. */
  readonly expectedNode: string | undefined
  /** The uid of the claim for which a volume was chosen, while the cache does not show that yet. */
  readonly reservations: ReadonlyMap<string, string>
  /** The devices that are promised to claims, by their uids, while the cache does not show that. */
  readonly allocating: ReadonlyMap<string, readonly string[]>
  /** Namespaces, workloads, storage, devices and disruption budgets. */
  readonly view: InformerCacheReader
}

/**
 * A kind of change that may let a pod fit. `room` is a pod leaving a node or shrinking, and
 * `neighbours` is a pod arriving, leaving or changing its labels or those of its namespace.
 */
export type SchedulerClusterEvent = 'nodes' | 'room' | 'neighbours' | 'storage' | 'devices'

/** Why a pod cannot run on a node. */
export interface NodeFilterRejection {
  /** In kube-scheduler's words. */
  readonly reasons: readonly string[]
  readonly waitsFor: SchedulerClusterEvent
  /** Whether removing pods from the node might help. */
  readonly isPreemptible: boolean
}

/** Judges a node, or a trial copy of it, for the pod of one attempt. */
export type SchedulerNodeFilter = (node: SchedulerNodeInfo) => NodeFilterRejection | undefined

/** Prepares a filter. It gives nothing if all nodes pass, and a rejection if none can. */
export type SchedulerFilterPlugin = (
  attempt: SchedulingAttempt,
) => SchedulerNodeFilter | NodeFilterRejection | undefined

/** Rates each of the nodes that fit from 0 to 100, or gives nothing if it has no preference. */
export type SchedulerScorePlugin = (
  attempt: SchedulingAttempt,
  nodes: readonly SchedulerNodeInfo[],
) => readonly number[] | undefined

/** A rejection that other pods on the node cause. */
export function crowded(reason: string, waitsFor: SchedulerClusterEvent): NodeFilterRejection {
  return { reasons: [reason], waitsFor, isPreemptible: true }
}

/** A rejection that no preemption can lift. */
export function unsuitable(
  reason: string,
  waitsFor: SchedulerClusterEvent = 'nodes',
): NodeFilterRejection {
  return { reasons: [reason], waitsFor, isPreemptible: false }
}
