import type {
  Container,
  LifecycleHandler,
  Pod,
  PodStatus,
  Probe,
  ResourceRequirements,
} from '../../api/generated/core.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'
import type { RuntimePodState, ContainerProbeKind, ContainerRun } from '../runtime/runtime.ts'

/** All that the plan for a pod depends on. Times are Unix milliseconds. */
export interface PodSyncInputs {
  readonly pod: Pod
  readonly state: RuntimePodState
  readonly memory: RememberedPodSyncState
  /** The keys of the actions that are under way. */
  readonly pending: ReadonlySet<string>
  readonly hostIps: readonly string[]
  /** Why the node cannot give pods an address yet. */
  readonly networkProblem?: string | undefined
  /** Why the node has no room for the resources that the pod was resized to. */
  readonly resizeProblem?: ReasonAndMessage | undefined
  readonly now: number
}

/** What the agent remembers of a pod. A restart of the agent loses it, and no container suffers. */
export interface RememberedPodSyncState {
  readonly firstSeenAt: number
  /** Why the node did not admit the pod. */
  readonly rejection?: ReasonAndMessage | undefined
  /** Why the node evicts the pod. */
  readonly eviction?: NodeEvictionCause | undefined
  /** Set while the machine shuts down: the longest grace period that the pod then gets. */
  readonly shutdownGraceSeconds?: number | undefined
  /** Whether the runtime may still hold volumes of the pod. */
  readonly holdsVolumes: boolean
  /** Whether the runtime has removed all that it had of the pod. */
  readonly isReleased: boolean
  /** When the agent made the pod's newest sandbox, and how many before it died early in a row. */
  readonly sandbox?: { readonly madeAt: number; readonly streak: number } | undefined
  /** The last runs of an evicted pod, which are removed whether or not the API has their exits. */
  readonly evictedRuns?: readonly ContainerRun[] | undefined
  /** When the agent began to stop the pod. */
  readonly stoppingSince?: number | undefined
  /** By the key of the probe's action. */
  readonly probes: ReadonlyMap<string, ContainerProbeState>
  /** By the key of the action. */
  readonly failures: ReadonlyMap<string, PodActionFailure>
  /** The runs that the agent stopped in order to restart them. */
  readonly replaced: ReadonlySet<string>
  /** When the agent began to stop each run, with its preStop hook if it has one. */
  readonly stops: ReadonlyMap<string, number>
  /** The sandboxes that the agent has stopped. One that died by itself still holds its address. */
  readonly stoppedSandboxes: ReadonlySet<string>
  /** Whether each hook that has ended succeeded, by the key of its action. */
  readonly hooks: ReadonlyMap<string, boolean>
  /** The resources that each run was created with or resized to. */
  readonly resources: ReadonlyMap<string, ResourceRequirements>
}

/** A reason and a message, as statuses and Events have them. */
export interface ReasonAndMessage {
  readonly reason: string
  readonly message: string
}

/** Why the node evicts a pod. */
export interface NodeEvictionCause extends ReasonAndMessage {
  /** The longest grace period that the pod gets. By default it is killed at once. */
  readonly graceSecondsMax?: number | undefined
}

/** The last of several failures of an action in a row. */
export interface PodActionFailure extends ReasonAndMessage {
  readonly count: number
  readonly at: number
  /** Whether the pod or one of its inputs has changed since the action began. */
  readonly isOutdated: boolean
}

/** The results of one probe of one run. */
export interface ContainerProbeState {
  readonly at: number
  readonly didPass: boolean
  /** How often in a row the result was the same. */
  readonly count: number
  /** The last result that reached its threshold. */
  readonly verdict: boolean | undefined
}

/** A step for the runtime. No two actions with the same key are under way at once. */
export type PodAction = { readonly key: string } & (
  | { readonly type: 'run-sandbox'; readonly attempt: number; readonly dead: readonly string[] }
  | { readonly type: 'stop-sandbox' | 'remove-sandbox' | 'remove-container'; readonly id: string }
  | { readonly type: 'release' | 'release-volumes' }
  | { readonly type: 'resize'; readonly id: string; readonly container: Container }
  | LifecycleHookAction
  | StartContainerAction
  | StopContainerAction
  | ProbeAction
)

/** Pulls the image, and creates and starts a run. With an `id`, the run only needs to start. */
export interface StartContainerAction {
  readonly type: 'start'
  readonly container: Container
  readonly sandboxId: string
  readonly attempt: number
  readonly streak: number
  readonly id: string | undefined
  /** The container that an ephemeral one is aimed at, with its id if it runs. */
  readonly target?: { readonly name: string; readonly id: string | undefined } | undefined
}

/** The lifecycle hooks of a container. */
export type LifecycleHookKind = 'postStart' | 'preStop'

/** Runs a lifecycle hook. */
export interface LifecycleHookAction {
  readonly type: 'hook'
  readonly id: string
  readonly name: string
  readonly kind: LifecycleHookKind
  readonly handler: LifecycleHandler
  readonly timeoutMs: number
  /** The stop that a preStop hook begins. */
  readonly stop?: StopContainerAction | undefined
}

/** Stops a run. `message` is that of the `Killing` Event. */
export interface StopContainerAction {
  readonly type: 'stop'
  readonly id: string
  readonly name: string
  readonly graceMs: number
  readonly message: string
  readonly willRestart: boolean
}

/** Runs a probe once. */
export interface ProbeAction {
  readonly type: 'probe'
  readonly id: string
  readonly name: string
  readonly kind: ContainerProbeKind
  readonly probe: Probe
}

/** An action, and the time from which it is due. */
export interface TimedPodAction {
  readonly action: PodAction
  readonly at: number
}

/** What shall be done for a pod. */
export interface PodSyncPlan {
  readonly actions: readonly PodAction[]
  readonly status: PodStatus
  /** Events that hold now, by a key. Each is recorded when its key first appears. */
  readonly events: ReadonlyMap<string, KubeEventDraft>
  /** Whether the pod's containers are being stopped for good. */
  readonly isEnding: boolean
  /** When to plan again if nothing changes. */
  readonly wakeAt: number
}

/** Makes an Event refer to one container of the pod. */
export function aboutContainer({ spec }: Pod, name: string, event: KubeEventDraft): KubeEventDraft {
  const lists = ['initContainers', 'ephemeralContainers'] as const
  const list = lists.find((key) => spec[key]?.some((one) => one.name === name)) ?? 'containers'
  return { ...event, fieldPath: `spec.${list}{${name}}` }
}
