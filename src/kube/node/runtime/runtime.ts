import type {
  Container,
  LifecycleHandler,
  NodeStatus,
  Pod,
  Probe,
} from '../../api/generated/core.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'

/** The namespaces and the addresses that the containers of a pod share. */
export interface RuntimeSandbox {
  readonly id: string
  readonly attempt: number
  readonly isReady: boolean
  /** One of each family, in any order. None for a pod on the host's network. */
  readonly ips: readonly string[]
}

/** One run of a container. A restart is a new run. Times are Unix milliseconds. */
export interface ContainerRun {
  /** With the runtime's scheme, as a pod's status shows it. */
  readonly id: string
  readonly sandboxId: string
  readonly name: string
  /** The restart count. */
  readonly attempt: number
  /** The restarts in quick succession that led to this run. They set the back-off. */
  readonly streak: number
  /** As the pod's spec named it. */
  readonly image: string
  readonly imageId: string
  readonly state: 'created' | 'running' | 'exited'
  readonly startedAt?: number | undefined
  readonly exit?: ContainerExit | undefined
  /** The runtime's own verdict, which counts if the container has no readiness probe. */
  readonly isUnready?: boolean | undefined
}

/** How a run ended. */
export interface ContainerExit {
  readonly code: number
  readonly at: number
  readonly reason: string
  readonly message?: string | undefined
}

/** All that a runtime holds for one pod. */
export interface RuntimePodState {
  readonly sandboxes: readonly RuntimeSandbox[]
  readonly runs: readonly ContainerRun[]
}

/** What a new sandbox is made from. */
export interface SandboxConfig {
  readonly pod: Pod
  readonly attempt: number
  /** The node's ranges, once it has them. */
  readonly podCidrs: readonly string[]
  /** The addresses that the node's other pods report, which a new runtime cannot know. */
  readonly takenIps: ReadonlySet<string>
}

/** What a new run is made from. */
export interface ContainerRunConfig extends Pick<
  ContainerRun,
  'sandboxId' | 'attempt' | 'streak' | 'imageId'
> {
  readonly pod: Pod
  /** An ephemeral container is given as a container. */
  readonly container: Container
  /** The ids of the images that the container mounts, by the names of their volumes. */
  readonly volumeImages?: ReadonlyMap<string, string> | undefined
  /** The run whose processes an ephemeral container shall see. */
  readonly targetId?: string | undefined
}

/** Whether a pod's sandboxes or runs changed, or an input of its set-up, such as a ConfigMap. */
export type PodChangeCause = 'state' | 'inputs'

/** The probes of a container, by the prefix of their field. */
export type ContainerProbeKind = 'startup' | 'liveness' | 'readiness'

/** What a runtime contributes to the Node and to the statuses of its pods. */
export interface RuntimeInfo {
  /** Such as `containerd://2.1.0`. */
  readonly version: string
  readonly osImage: string
  readonly architecture: string
  readonly labels: Readonly<Record<string, string>>
  /** The node's addresses, the primary one first. */
  readonly hostIps: readonly string[]
  /** The optional features of the runtime and its handlers, for the Node's status. */
  readonly declared?: Pick<NodeStatus, 'features' | 'runtimeHandlers'>
  /** What the `Started` Event of each container adds, in parentheses. */
  readonly startNote?: string
}

/**
 * A container runtime, after CRI's runtime and image services. It outlives the agent, which keeps
 * nothing that it cannot read back from here or from the API. Stopping and removing are idempotent.
 * Any call, also a probe or a hook, throws `RuntimeDownError` while the runtime does not answer.
 */
export interface ContainerRuntime {
  readonly info: RuntimeInfo
  /** Reports the uid of each pod whose state changes, until the signal aborts. */
  watch(onChange: (podUid: string, cause: PodChangeCause) => void, signal: AbortSignal): void
  /** The uids of the pods that have a sandbox, or anything that `releasePod` removes. */
  listPods(): Promise<readonly string[]>
  podState(podUid: string): Promise<RuntimePodState>
  /** Takes note of a pod's current version, and returns what the user should be told about it. */
  review(pod: Pod): readonly KubeEventDraft[]
  /** Frees a finished pod's volumes, devices and watches. Absent if nothing is mounted. */
  releaseVolumes?(podUid: string): Promise<void>
  /** Removes the volumes, directories, logs and cgroup of a pod that has no sandbox. */
  releasePod(podUid: string): Promise<void>

  /** A `StartError` keeps its reason, such as `FailedMount`. */
  runSandbox(config: SandboxConfig): Promise<void>
  /** Kills what still runs in the sandbox, and frees its address. */
  stopSandbox(id: string): Promise<void>
  /** Stops a sandbox if need be, and removes it with its runs. */
  removeSandbox(id: string): Promise<void>

  /** The id of the container's image, if the node has it. */
  findImage(pod: Pod, container: Container): Promise<string | undefined>
  /** Resolves with the image's id. */
  pullImage(pod: Pod, container: Container): Promise<string>

  /** Resolves with the run's id. A `StartError` keeps its reason. */
  createContainer(config: ContainerRunConfig): Promise<string>
  startContainer(id: string): Promise<void>
  /** Asks the container to end, kills it after `graceMs`, and resolves when it has exited. */
  stopContainer(id: string, graceMs: number): Promise<void>
  removeContainer(id: string): Promise<void>
  /** Gives a running container, and its pod's cgroup, the resources that `pod` asks for. */
  resizeContainer(id: string, pod: Pod, container: Container): Promise<void>
  /** Runs a lifecycle hook. Resolves with the reason if it fails. */
  runHook(id: string, handler: LifecycleHandler, timeoutMs: number): Promise<string | undefined>
  /** Runs a probe's command or request once. Resolves with the reason if it fails. */
  probe(id: string, kind: ContainerProbeKind, probe: Probe): Promise<string | undefined>
}
