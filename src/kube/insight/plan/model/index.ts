// An entry point of its own, so that the command's help can name the hazards without the sandbox.
import type { ParsedManifest } from '../../../client/manifests/parse.ts'
import type { UserNamedObject } from '../../../client/target.ts'

/** What to try. All its parts are made at the same moment. */
export interface PlanProposedChange {
  readonly apply?: readonly ParsedManifest[] | undefined
  /** The manifests replace their objects, and so also remove the fields of other managers. */
  readonly areWhole?: boolean | undefined
  /** The Helm release that the manifests are. By default they and the cluster tell. */
  readonly release?: string | undefined
  /** The manifests are only a part of their release, so what they lack stays. */
  readonly isPartial?: boolean | undefined
  readonly remove?: readonly UserNamedObject[] | undefined
  readonly drain?: readonly string[] | undefined
  /** Nodes that fall silent: each a name, or `zone=NAME`. */
  readonly lose?: readonly string[] | undefined
  /** Nodes of which one more shall be added. */
  readonly addNodes?: readonly string[] | undefined
  /** The namespace of manifests that name none; `default` by default. */
  readonly namespace?: string | undefined
}

/** An object in a plan. */
export interface PlanObjectRef {
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
}

/** One part of the change itself. */
export interface PlanProposedChangeStep extends PlanObjectRef {
  readonly action:
    'create' | 'update' | 'unchanged' | 'refused' | 'delete' | 'drain' | 'lose' | 'add' | 'hook'
}

/** Numbers of ready pods: before the change, the lowest on the way, and in the end. */
export interface PredictedReadyPodCounts {
  readonly before: number
  readonly lowest: number
  readonly after: number
}

/** What happens to the pods of a workload, or to a pod without an owner. */
export interface PredictedWorkloadEffect extends PlanObjectRef {
  /** Pods beyond those that replace others. */
  readonly created: number
  /** Pods that their own controller replaces. */
  readonly restarted: number
  readonly evicted: number
  readonly preempted: number
  /** Pods that are deleted and not replaced. */
  readonly removed: number
  readonly ready: PredictedReadyPodCounts
  /** The bounds of its autoscaler. The load decides between them, so `ready.after` is a guess. */
  readonly autoscaled?: { readonly min: number; readonly max: number } | undefined
}

/** An outcome that may depend on the scheduler's choices. */
export interface SchedulerDependentOutcome extends PlanObjectRef {
  /** Set if only some of the tries had it. */
  readonly isPossible?: true | undefined
}

/** A cause that `keelson why` would find after the change, and does not find now. */
export interface PredictedFinding {
  readonly code: string
  /** What the finding is about, such as a missing Secret. `part` is a key or a port. */
  readonly subject?: (PlanObjectRef & { readonly part?: string | undefined }) | undefined
  readonly summary: string
  /** Advice in words, if `why` has any. */
  readonly remedy?: string | undefined
  readonly objects: readonly PlanObjectRef[]
  /** Whether requests to a Service, an Ingress or a route that exists would fail. */
  readonly isOutage: boolean
}

/** Pods of one workload that wait in the end, all for one reason. */
export interface PredictedWaitingPods extends SchedulerDependentOutcome {
  readonly pods: number
  readonly reason: string
  /** False if the same pods waited before the change. */
  readonly isNew: boolean
}

/** A write that is still refused in the end. The object is the workload or manifest that waits. */
export interface PredictedRefusedWrite extends SchedulerDependentOutcome {
  /**
   * `tool` is kubectl or Helm, which would end with an error. `server` is the API server, which
   * lacks the manifest's kind, or has no such cluster IP.
   */
  readonly by: 'budget' | 'quota' | 'admission' | 'tool' | 'server'
  readonly message: string
  readonly isNew: boolean
}

/** Workloads that can no longer reach a port. */
export interface PredictedConnectivityLoss {
  /** Absent for the cluster's DNS. */
  readonly to?: PlanObjectRef
  /** Such as `5432/TCP`. */
  readonly port: string
  readonly from: readonly PlanObjectRef[]
}

/** A namespace, a claim or a volume that is deleted, moved or cut off, and the fate of its data. */
export interface PredictedVolumeDataEffect extends PlanObjectRef {
  readonly volume?: string | undefined
  readonly fate: 'deleted' | 'retained' | 'unknown' | 'stranded' | 'moved' | 'failedOver'
  /** Whether deleted files stay for as long as the history, so that a rewind brings them back. */
  readonly isRewindable?: true | undefined
}

/** Unrequested millicores, bytes and places for pods. */
export type FreeCapacity = Readonly<Record<'cpu' | 'memory' | 'pods', number>>

/** The room on a node. It is absent while the node takes no pods. */
export interface NodeFreeCapacity {
  readonly name: string
  readonly before?: FreeCapacity | undefined
  readonly after?: FreeCapacity | undefined
}

/** What `--fail-on` can name. */
export const HAZARDS = [
  'outage',
  'unschedulable',
  'data-loss',
  'blocked',
  'cut',
  'unsettled',
  'broken',
] as const

/** One of {@link HAZARDS}. */
export type PlanHazard = (typeof HAZARDS)[number]

/** What a change would do. It is plain JSON. */
export interface ChangeImpactPlan {
  readonly steps: readonly PlanProposedChangeStep[]
  readonly hazards: readonly PlanHazard[]
  /** Hazards that may be there unseen, because the user may not list the resources `needs`. */
  readonly undecided: readonly { readonly hazard: PlanHazard; readonly needs: readonly string[] }[]
  readonly workloads: readonly PredictedWorkloadEffect[]
  /** Workloads and Services that had a ready pod, are meant to go on, and have none for a time. */
  readonly outages: readonly (SchedulerDependentOutcome & {
    readonly ready: PredictedReadyPodCounts
  })[]
  readonly unschedulable: readonly PredictedWaitingPods[]
  /** Pods that lack an object that they need in order to start, now or the next time. */
  readonly unstartable: readonly PredictedWaitingPods[]
  readonly blocks: readonly PredictedRefusedWrite[]
  readonly findings: readonly PredictedFinding[]
  readonly cuts: readonly PredictedConnectivityLoss[]
  /** All but pods, and the revisions that workloads keep. */
  readonly deleted: readonly PlanObjectRef[]
  readonly data: readonly PredictedVolumeDataEffect[]
  readonly nodes: readonly NodeFreeCapacity[]
  /** What repeats, if the cluster never settles. The rest then shows a moment of that loop. */
  readonly loop?: string | undefined
  /** What the plan could not know, as sentences. */
  readonly unknowns: readonly string[]
}

/** Such as `deployment shop/web`. */
export function refText({ kind, namespace, name }: PlanObjectRef): string {
  return `${kind.toLowerCase()} ${namespace ? `${namespace}/` : ''}${name}`
}
