import { delayUntil, errorText } from '../../base/index.ts'
import type { Pod, PodStatus } from '../api/generated/core.ts'
import { isReady } from '../api/objects/pods.ts'
import { isDeleting } from '../api/objects/resource.ts'
import { isSame } from '../api/objects/same.ts'
import { normal, warning, type KubeEventDraft } from '../client/event-recorder.ts'
import { perform } from './perform.ts'
import { PodWorkerState } from './pod-worker-state.ts'
import {
  aboutContainer,
  type PodAction,
  type ReasonAndMessage,
  type NodeEvictionCause,
  type StopContainerAction,
} from './pods/model.ts'
import { planPod } from './pods/plan.ts'
import { asksForResize } from './pods/resizing.ts'
import { RuntimeDownError, StartError } from './runtime/start-error.ts'
import type { PodActionContext } from './starting.ts'

/** The status waits this long for an action, so that a quick start costs one write. */
const STATUS_DELAY_MS = 100
const POD_RESIZE = warning(
  'UnsupportedField',
  'A change of spec.resources does not take effect on a running pod; resize its containers',
)

/** What a worker needs from its node. */
export interface PodWorkerHost extends Pick<PodActionContext, 'runtime' | 'clock' | 'log'> {
  readonly signal: AbortSignal
  /** Replaces the usual delay of the status while a pod starts or ends. */
  readonly statusDelayMs?: number | undefined
  readonly network: (pod: Pod) => ReturnType<PodActionContext['network']>
  readonly networkProblem: () => string | undefined
  readonly resizeProblem: (pod: Pod) => ReasonAndMessage | undefined
  readonly report: (pod: Pod, event: KubeEventDraft) => void
  /** Asks for another call of `sync`. */
  readonly wake: (podUid: string) => void
}

/** Runs the state machine of one pod: it keeps the memory, and carries out the actions. */
export class PodWorker {
  /** The newest known version. */
  pod: Pod
  /** Undefined until the node has decided. */
  admission: { readonly rejection: ReasonAndMessage | undefined } | undefined
  /** The status to report, and the version of the pod from which it was planned. */
  planned: { readonly pod: Pod; readonly status: PodStatus } | undefined
  /** Whether a resize waits for other pods to leave. */
  awaitsRoom = false
  readonly #host: PodWorkerHost
  readonly #memory: PodWorkerState
  /** When each action that is under way began. */
  readonly #pending = new Map<string, number>()
  /** Counts the changes of the pod and its inputs. */
  #changes = 0
  #reviewed: { readonly pod: Pod; readonly events: readonly KubeEventDraft[] } | undefined
  #said: ReadonlyMap<string, KubeEventDraft> = new Map()

  constructor(pod: Pod, host: PodWorkerHost) {
    this.pod = pod
    this.#host = host
    this.#memory = new PodWorkerState(host.clock.wallTime())
    this.#memory.holdsVolumes = host.runtime.releaseVolumes !== undefined
  }

  /** Whether nothing of the pod is left on the node. Only an evicted pod may lack its status. */
  get isReleased(): boolean {
    return this.#memory.isReleased
  }

  /** Lets the next `sync` repeat the failed actions at once. */
  onInputs(): void {
    this.#changes++
    this.#memory.outdateFailures()
  }

  evict(cause: NodeEvictionCause): void {
    this.#memory.eviction ??= cause
  }

  /** Stops the containers and the sandbox for good, without failing the pod. */
  shutDown(graceSecondsMax: number): void {
    this.#memory.shutdownGraceSeconds = graceSecondsMax
  }

  /** Plans and starts what is due. Resolves with the delay until the next call, in milliseconds. */
  async sync(): Promise<number> {
    const { runtime, clock, signal } = this.#host
    const { pod } = this
    const memory = this.#memory
    const reviews = this.#review(pod).map((event) => [event.message, event] as const)
    // An action that ends during the read may not show in it, so it still counts as under way.
    const pending = new Set(this.#pending.keys())
    const state = await runtime.podState(pod.metadata.uid)
    if (signal.aborted) return Infinity
    if (pending.size === 0) memory.forgetOldRuns(state)
    memory.noteRuns(state)
    memory.rejection = this.admission?.rejection
    const now = clock.wallTime()
    const resizeProblem = asksForResize(pod) ? this.#host.resizeProblem(pod) : undefined
    const node = { hostIps: runtime.info.hostIps, networkProblem: this.#host.networkProblem() }
    const plan = planPod({ pod, state, memory, pending, now, resizeProblem, ...node })
    this.awaitsRoom = resizeProblem !== undefined
    if (plan.isEnding) memory.stoppingSince ??= now
    this.#say(new Map([...reviews, ...plan.events]))
    for (const action of plan.actions) void this.#perform(action, pod)
    const holdMs = pending.size + plan.actions.length > 0 ? this.#holdMs(pod) : 0
    this.planned = holdMs > 0 ? undefined : { pod, status: plan.status }
    return Math.min(delayUntil(plan.wakeAt, now), holdMs > 0 ? holdMs : Infinity)
  }

  /** A pod that gets traffic must show a failure soon. */
  #holdMs(pod: Pod): number {
    const { clock, statusDelayMs = STATUS_DELAY_MS } = this.#host
    const busyMs = clock.now() - Math.min(clock.now(), ...this.#pending.values())
    return (isReady(pod) && !isDeleting(pod) ? STATUS_DELAY_MS : statusDelayMs) - busyMs
  }

  #review(pod: Pod): readonly KubeEventDraft[] {
    const before = this.#reviewed?.pod
    if (this.#reviewed?.pod === pod) return this.#reviewed.events
    if (before !== undefined && before.metadata.generation !== pod.metadata.generation) {
      if (!isSame(before.spec.resources, pod.spec.resources)) this.#host.report(pod, POD_RESIZE)
    }
    if (before !== undefined && !isSame(inputsOf(before), inputsOf(pod))) this.onInputs()
    this.#reviewed = { pod, events: this.#host.runtime.review(pod) }
    return this.#reviewed.events
  }

  #say(events: ReadonlyMap<string, KubeEventDraft>): void {
    for (const [key, event] of events) {
      if (!this.#said.has(key)) this.#host.report(this.pod, event)
    }
    this.#said = events
  }

  async #perform(action: PodAction, pod: Pod): Promise<void> {
    const { runtime, clock, log, signal, network, report, wake } = this.#host
    const { key } = action
    const changes = this.#changes
    this.#pending.set(key, clock.now())
    if (action.type === 'stop') this.#beginStop(action)
    if (action.type === 'hook' && action.stop !== undefined) this.#beginStop(action.stop)
    try {
      const outcome = await perform(action, {
        runtime,
        clock,
        log,
        pod,
        isEnding: () => signal.aborted || this.#memory.stoppingSince !== undefined,
        network: () => network(pod),
        report: (event) => report(pod, event),
      })
      this.#memory.succeeded(action, outcome ?? {}, clock.wallTime())
    } catch (error) {
      const isKnown = error instanceof StartError || error instanceof RuntimeDownError
      const fields = { pod: pod.metadata.name, action: key, error: errorText(error) }
      if (!isKnown && !signal.aborted) log.warn('a call of the runtime failed; retrying', fields)
      this.#memory.failed(key, error, {
        at: clock.wallTime(),
        isOutdated: changes !== this.#changes,
      })
    } finally {
      this.#pending.delete(key)
      wake(pod.metadata.uid)
    }
  }

  #beginStop({ id, name, message, willRestart }: StopContainerAction): void {
    const { clock, report } = this.#host
    if (willRestart) this.#memory.replaced.add(id)
    if (this.#memory.stops.has(id)) return
    this.#memory.stops.set(id, clock.wallTime())
    report(this.pod, aboutContainer(this.pod, name, normal('Killing', message)))
  }
}

/** The parts of a pod that its set-up reads. The agent's own writes change none of them. */
function inputsOf({ metadata: { generation, labels, annotations } }: Pod): object {
  return { generation, labels, annotations }
}
