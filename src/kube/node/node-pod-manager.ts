import { errorText, retryUntilAborted, sleep } from '../../base/index.ts'
import { Node, Pod } from '../api/generated/core.ts'
import { isReady, isTerminal, podIpsOf } from '../api/objects/pods.ts'
import { isDeleting } from '../api/objects/resource.ts'
import { isSame } from '../api/objects/same.ts'
import { EventRecorder, type KubeEventDraft } from '../client/event-recorder.ts'
import { hasStatus, isOutcomeUnknown } from '../client/kube-client.ts'
import { WorkQueue, type WorkQueueResult } from '../client/runner/work-queue.ts'
import type { KubeClientDeps } from '../client/deps.ts'
import { cleanUp } from './perform.ts'
import { PodWorker, type PodWorkerHost } from './pod-worker.ts'
import { isCritical, rejectionOf, resizeProblemOf } from './pods/admission.ts'
import type { NodeEvictionCause } from './pods/model.ts'
import { removalActions } from './pods/stopping.ts'
import { RuntimeDownError } from './runtime/start-error.ts'
import type { StaticPods } from './static/static-pods.ts'

const REPORTERS = 16
/** The longest pause between two attempts, so that statuses follow soon after an outage. */
const RETRY_MAX_MS = 5000
/** The same while the runtime is down. */
const RUNTIME_RETRY_MS = 500
/** The longest grace periods at a shutdown. Critical pods end last, since others may need them. */
const SHUTDOWN_GRACE_SECONDS = { ordinary: 60, critical: 15 }
/** What a shutdown waits beyond a grace period, for sandboxes and for the last statuses. */
const SHUTDOWN_SLACK_MS = 10_000
const SHUTDOWN_POLL_MS = 200
const DONE: WorkQueueResult = { hasFailed: false }

/** Options of {@link NodePodManager}. */
export interface NodePodManagerOptions extends Pick<PodWorkerHost, 'runtime' | 'statusDelayMs'> {
  /** The names and patterns of the unsafe sysctls that pods may set. */
  readonly allowedSysctls?: readonly string[] | undefined
  readonly staticPods?: StaticPods | undefined
}

/**
 * Runs the pods of one node. Containers and statuses have a queue each, keyed by the pod's uid, so
 * that containers are still restarted and probed while the API server does not answer.
 */
export class NodePodManager {
  readonly #deps: KubeClientDeps
  readonly #options: NodePodManagerOptions
  readonly #host: PodWorkerHost
  readonly #workers = new Map<string, PodWorker>()
  readonly #syncs: WorkQueue
  readonly #reports: WorkQueue
  readonly #subscribers: ((podUid: string) => void)[] = []
  #node: Node
  #networkProblem: string | undefined
  #isShuttingDown = false
  #isWatching = false
  /** Whether all pods of the node are known, so that what else the runtime has may be removed. */
  #isComplete = false

  constructor(deps: KubeClientDeps, node: Node, options: NodePodManagerOptions) {
    const { runtime, statusDelayMs } = options
    const { clock, log, signal } = deps
    const events = new EventRecorder(deps, { component: 'kubelet', host: node.metadata.name })
    this.#deps = deps
    this.#options = options
    this.#node = node
    this.#syncs = new WorkQueue((uid) => this.#turn(uid, this.#sync(uid)), deps, Infinity)
    this.#reports = new WorkQueue((uid) => this.#turn(uid, this.#report(uid)), deps, REPORTERS)
    this.#host = {
      runtime,
      statusDelayMs,
      clock,
      log,
      signal,
      networkProblem: () => this.#networkProblem,
      resizeProblem: (pod) => resizeProblemOf(pod, this.#node, this.#neighbours(pod)),
      report: (pod, event) => events.record(pod, event),
      wake: (uid) => {
        this.#syncs.add(uid)
        for (const onChange of this.#subscribers) onChange(uid)
      },
      network: (pod) => ({
        podCidrs: this.#node.spec.podCIDRs ?? [],
        takenIps: new Set(this.#neighbours(pod).flatMap(podIpsOf)),
      }),
    }
  }

  /** The newest known version of the Node. */
  get node(): Node {
    return this.#node
  }

  /** The pods that are bound to the node. */
  pods(): readonly Pod[] {
    return [...this.#workers.values()].map(({ pod }) => pod)
  }

  /** The addresses of the pods that this agent has found ready, whatever the API says. */
  readyAddresses(): readonly string[] {
    return [...this.#workers.values()]
      .flatMap(({ planned }) => (planned ? { ...planned.pod, status: planned.status } : []))
      .filter(isReady)
      .flatMap(podIpsOf)
  }

  /** Reports the uid of each pod whose state in the runtime may have changed. */
  subscribe(onChange: (podUid: string) => void): void {
    this.#subscribers.push(onChange)
  }

  /** Gives a pod an Event. */
  report(pod: Pod, event: KubeEventDraft): void {
    this.#host.report(pod, event)
  }

  /** Kills a pod's containers and fails it. */
  evict(podUid: string, cause: NodeEvictionCause): void {
    this.#workers.get(podUid)?.evict(cause)
    this.#syncs.add(podUid)
  }

  /** Whether an evicted pod has left nothing on the node, or the API no longer has it. */
  isReleased(podUid: string): boolean {
    return this.#workers.get(podUid)?.isReleased ?? true
  }

  /**
   * Ends all pods in order, and starts no more. The next agent starts them again. Resolves with
   * whether all have ended in time.
   */
  async shutDown(): Promise<boolean> {
    this.#isShuttingDown = true
    const all = [...this.#workers.values()]
    const critical = all.filter(({ pod }) => isCritical(pod))
    const ordinary = all.filter(({ pod }) => !isCritical(pod))
    const haveEnded = await this.#endAll(ordinary, SHUTDOWN_GRACE_SECONDS.ordinary)
    return (await this.#endAll(critical, SHUTDOWN_GRACE_SECONDS.critical)) && haveEnded
  }

  /** Runs the static pods, which must not wait for the API. */
  runStaticPods(): void {
    this.#options.staticPods?.subscribe((now, before) => {
      this.#run()
      this.onPod(now, before)
    })
  }

  /** `announce` passes all of the node's pods to `onPod`. What else the runtime has is removed. */
  async start(announce: () => void): Promise<void> {
    this.#run()
    const uids = await this.#listPods()
    announce()
    this.#isComplete = true
    for (const uid of uids) {
      const worker = this.#workers.get(uid)
      if (worker !== undefined) worker.admission = { rejection: undefined }
      this.#host.wake(uid)
    }
  }

  onNode(node: Node): void {
    this.#node = node
  }

  /** While there is a problem, pods that need an address wait. */
  onNetwork(problem: string | undefined): void {
    if (problem === this.#networkProblem) return
    this.#networkProblem = problem
    for (const uid of this.#workers.keys()) this.#syncs.add(uid)
  }

  onPod(now: Pod | undefined, before: Pod | undefined): void {
    if (before !== undefined && mayFreeRoom(now, before)) {
      for (const [uid, { awaitsRoom }] of this.#workers) if (awaitsRoom) this.#syncs.add(uid)
    }
    if (before !== undefined && before.metadata.uid !== now?.metadata.uid) {
      this.#workers.delete(before.metadata.uid)
      this.#syncs.add(before.metadata.uid)
    }
    if (now === undefined) return
    const known = this.#workers.get(now.metadata.uid)
    if (known !== undefined) return this.#update(known, now)
    const worker = new PodWorker(now, this.#host)
    if (now.status.startTime !== undefined) worker.admission = { rejection: undefined }
    if (this.#isShuttingDown) worker.shutDown(0)
    this.#workers.set(now.metadata.uid, worker)
    this.#syncs.add(now.metadata.uid)
  }

  #run(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    const { runtime, wake, signal } = this.#host
    runtime.watch((uid, cause) => {
      if (cause === 'inputs') this.#workers.get(uid)?.onInputs()
      wake(uid)
    }, signal)
    this.#syncs.run(signal)
    this.#reports.run(signal)
  }

  async #endAll(workers: readonly PodWorker[], graceSeconds: number): Promise<boolean> {
    const { runtime, clock, signal } = this.#host
    const end = clock.now() + graceSeconds * 1000 + SHUTDOWN_SLACK_MS
    for (const worker of workers) {
      worker.shutDown(graceSeconds)
      this.#syncs.add(worker.pod.metadata.uid)
    }
    const hasEnded = async ({ pod }: PodWorker): Promise<boolean> => {
      const { sandboxes } = await runtime.podState(pod.metadata.uid)
      const isShown = !isReady(pod) || !this.#workers.has(pod.metadata.uid)
      return isShown && !sandboxes.some((sandbox) => sandbox.isReady)
    }
    for (const worker of workers) {
      while (!(await hasEnded(worker).catch(() => false))) {
        if (clock.now() >= end) return false
        await sleep(clock, SHUTDOWN_POLL_MS, signal)
      }
    }
    return true
  }

  async #listPods(): Promise<readonly string[]> {
    const uids = await retryUntilAborted(this.#host, {
      attempt: () => this.#host.runtime.listPods(),
      pause: RUNTIME_RETRY_MS,
      retriesOn: (error) => error instanceof RuntimeDownError,
    })
    return uids ?? []
  }

  /** The response to a write may be ahead of the watch. */
  #update(worker: PodWorker, pod: Pod): void {
    if (Number(pod.metadata.resourceVersion) <= Number(worker.pod.metadata.resourceVersion)) return
    worker.pod = pod
    this.#syncs.add(pod.metadata.uid)
  }

  async #turn(uid: string, work: Promise<number | void>): Promise<WorkQueueResult> {
    try {
      return { hasFailed: false, againInMs: (await work) ?? Infinity }
    } catch (error) {
      if (this.#deps.signal.aborted) return DONE
      if (error instanceof RuntimeDownError) return { hasFailed: true, againInMs: RUNTIME_RETRY_MS }
      const isExpected = isOutcomeUnknown(error) || hasStatus(error, 404, 409, 429)
      const fields = { pod: this.#workers.get(uid)?.pod.metadata.name, error: errorText(error) }
      this.#deps.log[isExpected ? 'debug' : 'warn']('cannot sync a pod; retrying', fields)
      return { hasFailed: true, againInMs: isExpected ? RETRY_MAX_MS : Infinity }
    }
  }

  async #sync(uid: string): Promise<number | void> {
    const worker = this.#workers.get(uid)
    if (worker === undefined) return this.#isComplete ? this.#remove(uid) : undefined
    if (worker.admission === undefined) await this.#admit(worker)
    const delayMs = await worker.sync()
    if (worker.planned !== undefined) this.#reports.add(uid)
    return delayMs
  }

  /** A rejection is final, so it never rests on a cached Node, which may lag the scheduler's. */
  async #admit(worker: PodWorker): Promise<void> {
    const { pod } = worker
    const { allowedSysctls, staticPods } = this.#options
    const on = (node: Node) => rejectionOf(pod, node, this.#neighbours(pod), allowedSysctls)
    const isJudged = !isTerminal(pod) && !isDeleting(pod) && staticPods?.has(pod) !== true
    let rejection = isJudged ? on(this.#node) : undefined
    if (rejection !== undefined) {
      rejection = on((await this.#deps.client.get(Node, this.#node.metadata)) ?? this.#node)
    }
    worker.admission = { rejection }
  }

  /** The other pods that hold resources of the node. */
  #neighbours({ metadata }: Pod): readonly Pod[] {
    return [...this.#workers.values()]
      .filter(({ admission }) => admission !== undefined && admission.rejection === undefined)
      .map(({ pod }) => pod)
      .filter((pod) => pod.metadata.uid !== metadata.uid && !isTerminal(pod))
  }

  async #remove(uid: string): Promise<void> {
    const { runtime, wake } = this.#host
    const actions = removalActions(await runtime.podState(uid))
    await Promise.all(actions.map((action) => cleanUp(action, runtime)))
    if (actions.length > 0) wake(uid)
    else await runtime.releasePod(uid)
  }

  /** Writes the status, and deletes a terminating pod once nothing of it is left on the node. */
  async #report(uid: string): Promise<void> {
    const { client } = this.#deps
    const worker = this.#workers.get(uid)
    if (worker?.planned === undefined || worker.planned.pod !== worker.pod) return
    const { pod, status } = worker.planned
    const own = this.#options.staticPods?.has(pod) === true ? this.#options.staticPods : undefined
    if (!isSame(status, pod.status)) {
      if (own !== undefined) return own.setStatus(pod, status)
      return this.#update(worker, await client.update(Pod, { ...pod, status }, 'status'))
    }
    const { deletionGracePeriodSeconds, finalizers = [] } = pod.metadata
    const awaitsOthers = deletionGracePeriodSeconds === 0 && finalizers.length > 0
    if (!isDeleting(pod) || !worker.isReleased || awaitsOthers) return
    if (own !== undefined) return own.remove(pod)
    await client.delete(Pod, pod.metadata, { gracePeriodSeconds: 0, preconditions: { uid } })
  }
}

function mayFreeRoom(now: Pod | undefined, before: Pod): boolean {
  return (
    now?.metadata.generation !== before.metadata.generation ||
    now?.status.phase !== before.status.phase
  )
}
