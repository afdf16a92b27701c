/**
 * The scheduler: it binds each pending pod to a node, as kube-scheduler's default profile does.
 *
 * core/ decides, without I/O: filters, scores and preemption over a picture of the cluster. The
 * files beside this one keep that picture current, queue the pods and write the decisions.
 */
import { ReplicaSet, StatefulSet } from '../api/generated/apps.ts'
import {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ReplicationController,
  Service,
} from '../api/generated/core.ts'
import { PodDisruptionBudget } from '../api/generated/policy.ts'
import { CSIDriver, CSINode, StorageClass } from '../api/generated/storage.ts'
import type { Resource } from '../api/objects/resource.ts'
import {
  DEVICE_CLASSES,
  RESOURCE_CLAIMS,
  RESOURCE_SLICES,
  TAINT_RULES,
} from '../client/cache/devices.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { EventRecorder } from '../client/event-recorder.ts'
import { whileLeading } from '../client/leader-election.ts'
import type { LeaseHolderGoneNotifier } from '../client/leader-election-lease.ts'
import type { LeaderElectionTerm } from '../client/transport.ts'
import type { PendingPodCounts } from './scheduling-queue.ts'
import { SchedulerLeaderTerm, type SchedulingAttemptCounts } from './scheduler-leader-term.ts'

/** Options of {@link runScheduler}. */
export interface SchedulerOptions {
  /** Identifies this process in the Lease. */
  readonly holder: string
  /** With it the caches load at once, and otherwise on first leading. */
  readonly standby?: LeaseHolderGoneNotifier | undefined
  /** The `spec.schedulerName` of the pods to schedule; `default-scheduler` by default. */
  readonly schedulerName?: string | undefined
}

/** A running scheduler. */
export interface RunningScheduler {
  /** Resolves after the signal has aborted and the Lease is released. */
  readonly stopped: Promise<void>
  readonly attempts: Readonly<SchedulingAttemptCounts>
  /** Undefined unless this process holds the Lease. */
  pending(): PendingPodCounts | undefined
}

const DEFAULT_NAME = 'default-scheduler'
/** Holding the same Lease as kube-scheduler keeps the two from both acting. */
export const SCHEDULER_LEASE = 'kube-scheduler'

const READS: readonly Resource[] = [
  Pod,
  Node,
  Namespace,
  Service,
  ReplicationController,
  ReplicaSet,
  StatefulSet,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  CSIDriver,
  CSINode,
  PodDisruptionBudget,
  DEVICE_CLASSES,
  RESOURCE_CLAIMS,
  RESOURCE_SLICES,
  TAINT_RULES,
]

/**
 * Schedules pods whenever this process holds the Lease, until the signal aborts. One with
 * another name holds a Lease of that name, so that it can run beside the default one.
 */
export function runScheduler(
  deps: KubeComponentDeps,
  { holder, standby, schedulerName = DEFAULT_NAME }: SchedulerOptions,
): RunningScheduler {
  const name = schedulerName === DEFAULT_NAME ? SCHEDULER_LEASE : schedulerName
  let latest: LeaderElectionTerm | undefined
  const events = new EventRecorder(
    { ...deps, client: deps.client.during(() => latest) },
    { component: schedulerName },
  )
  const log = deps.log.with({ scheduler: schedulerName })
  const attempts = { scheduled: 0, unschedulable: 0, error: 0 }
  let term: SchedulerLeaderTerm | undefined
  if (standby !== undefined) for (const resource of READS) deps.informers.of(resource)
  const stopped = whileLeading(deps, { name, holder, standby }, async (leading, held) => {
    await Promise.all(READS.map((resource) => deps.informers.of(resource).synced))
    if (leading.aborted) return
    latest = held
    const client = deps.client.during(() => held)
    term = new SchedulerLeaderTerm(
      { ...deps, client, log, signal: leading },
      schedulerName,
      events,
      attempts,
    )
    await term.start()
  })
  return { stopped, attempts, pending: () => term?.pending() }
}

/** Schedules without a Lease, for a cluster that can have no other scheduler. */
export async function scheduleAlone(deps: KubeComponentDeps): Promise<void> {
  await Promise.all(READS.map((resource) => deps.informers.of(resource).synced))
  const events = new EventRecorder(deps, { component: DEFAULT_NAME })
  const attempts = { scheduled: 0, unschedulable: 0, error: 0 }
  await new SchedulerLeaderTerm(deps, DEFAULT_NAME, events, attempts).start()
}
