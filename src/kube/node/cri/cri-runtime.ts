import { errorText, retry } from '../../../base/index.ts'
import type { Container, LifecycleHandler, Pod, Probe } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'
import { podResources } from '../config/resources.ts'
import { ContainerProbeCounters } from '../probes/container-probe-counters.ts'
import type {
  PodChangeCause,
  RuntimePodState,
  ContainerProbeKind,
  ContainerRunConfig,
  ContainerRuntime,
  RuntimeInfo,
  SandboxConfig,
} from '../runtime/runtime.ts'
import { RuntimeDownError } from '../runtime/start-error.ts'
import { callsOf } from './calls.ts'
import * as containers from './containers.ts'
import { bareId } from './labels.ts'
import { removePodLogs } from './logs.ts'
import {
  assemble,
  type CriRuntimeOptions,
  type CriRuntimeContext,
  type CriRuntimeDeps,
} from './parts.ts'
import { readInfo, readProblem } from './runtime-facts.ts'
import { listOwned, ContainerdEventWatcher } from './containerd-event-watcher.ts'
import * as sandboxes from './sandboxes.ts'

const OPEN_RETRY_MS = 25
/** A runtime that starts together with the agent needs no warning. */
const OPEN_QUIET_ATTEMPTS = 80

/**
 * Runs pods on containerd. All that it knows it can read back from the runtime's labels and from
 * the pods' directories, so a new agent adopts what runs. containerd's events tell it what changes.
 */
export class CriRuntime implements ContainerRuntime {
  readonly info: RuntimeInfo
  readonly probeCounts = new ContainerProbeCounters()
  readonly #parts: CriRuntimeContext
  readonly #connectionListeners = new Set<() => void>()
  #watch: ContainerdEventWatcher | undefined

  private constructor(parts: CriRuntimeContext, info: RuntimeInfo) {
    this.#parts = parts
    this.info = info
  }

  /** Waits until the runtime answers. Rejects if the signal aborts, or if it is not containerd. */
  static async open(deps: CriRuntimeDeps, options: CriRuntimeOptions): Promise<CriRuntime> {
    return retry(deps, {
      attempt: async () => {
        const call = callsOf(options.cri)
        const info = await readInfo(call, options.hostIps)
        return new CriRuntime(await assemble(deps, options, call), info)
      },
      pause: OPEN_RETRY_MS,
      retriesOn: (error) => error instanceof RuntimeDownError,
      onRetry: (error, failures) => {
        if (failures !== OPEN_QUIET_ATTEMPTS) return
        deps.log.warn('waiting for the container runtime', { error: errorText(error) })
      },
    })
  }

  /** Why the node cannot run pods, for its Ready condition. Undefined if it can. */
  problem(): Promise<string | undefined> {
    return readProblem(this.#parts.call).catch((error: unknown) => {
      return `container runtime is down: ${errorText(error)}`
    })
  }

  /** Reports that the runtime has gone or has returned, while `watch` runs. */
  onConnection(listener: () => void): void {
    this.#connectionListeners.add(listener)
  }

  /** The file that the runtime writes a run's output to, if `podState` has shown that run. */
  logPathOf(runId: string): string | undefined {
    const id = bareId(runId)
    return this.#parts.cache.peek(id)?.containers.get(id)?.status.logPath
  }

  /** The path of a pod's cgroup. Undefined if the node makes no cgroups. */
  cgroupOf(pod: Pod): string | undefined {
    return this.#parts.cgroups?.parentOf(pod)
  }

  /** The path of the cgroup of all pods. Undefined if the node makes no cgroups. */
  get podsCgroup(): string | undefined {
    return this.#parts.cgroups?.root
  }

  watch(onChange: (podUid: string, cause: PodChangeCause) => void, signal: AbortSignal): void {
    for (const inputs of [this.#parts.sources, this.#parts.devices]) {
      const unsubscribe = inputs?.subscribe((uid) => onChange(uid, 'inputs'))
      signal.addEventListener('abort', () => unsubscribe?.())
    }
    this.#watch = new ContainerdEventWatcher({
      ...this.#parts,
      signal,
      onChange: (uid) => onChange(uid, 'state'),
      onConnection: () => {
        for (const listener of this.#connectionListeners) listener()
      },
    })
    void this.#watch.run()
  }

  /** Finds the sandboxes whose network another program has removed. Their pods get new ones. */
  recheckSandboxes(): void {
    this.#watch?.recheckSandboxes()
  }

  async listPods(): Promise<readonly string[]> {
    const { call, volumes } = this.#parts
    const lists = await Promise.all([listOwned(call), volumes.listPods()])
    return [...new Set(lists.flat())]
  }

  async podState(podUid: string): Promise<RuntimePodState> {
    return (await this.#parts.cache.get(podUid)).state
  }

  review(pod: Pod): readonly KubeEventDraft[] {
    this.#parts.volumes.update(pod)
    this.#countRequests(pod).catch((error: unknown) => {
      this.#parts.log.warn('cannot set the CPU weight of Burstable pods', {
        error: errorText(error),
      })
    })
    return this.#parts.config.review(pod, this.#parts.features)
  }

  async releaseVolumes(podUid: string): Promise<void> {
    const { volumes, devices } = this.#parts
    await Promise.all([volumes.release(podUid), devices?.release(podUid)])
  }

  /** The pod's directory goes last, so that an interrupted release is found and repeated. */
  async releasePod(podUid: string): Promise<void> {
    const { cache, images, cgroups, volumes, shims, logsDir, keepLog } = this.#parts
    images.abandon(podUid)
    await Promise.all([cgroups?.remove(podUid), removePodLogs(logsDir, podUid, keepLog)])
    await this.#parts.devices?.release(podUid).catch(async (error: unknown) => {
      // A driver that is gone must not keep the pod's volumes from another node.
      await volumes.release(podUid)
      throw error
    })
    await volumes.tearDown(podUid)
    cache.forget(podUid)
    this.probeCounts.forget(podUid)
    shims.schedule()
  }

  runSandbox({ pod, attempt }: SandboxConfig): Promise<void> {
    return sandboxes.runSandbox(this.#parts, pod, attempt)
  }

  stopSandbox(id: string): Promise<void> {
    this.#parts.images.abandon(this.#parts.cache.ownerOf(id) ?? '')
    return sandboxes.stopSandbox(this.#parts, id)
  }

  removeSandbox(id: string): Promise<void> {
    return sandboxes.removeSandbox(this.#parts, id)
  }

  findImage(pod: Pod, container: Container): Promise<string | undefined> {
    return this.#parts.images.find(pod, container)
  }

  pullImage(pod: Pod, container: Container): Promise<string> {
    return this.#parts.images.pull(pod, container)
  }

  createContainer(config: ContainerRunConfig): Promise<string> {
    return containers.createContainer(this.#parts, config)
  }

  startContainer(id: string): Promise<void> {
    return containers.startContainer(this.#parts, bareId(id))
  }

  stopContainer(id: string, graceMs: number): Promise<void> {
    return containers.stopContainer(this.#parts, bareId(id), graceMs)
  }

  removeContainer(id: string): Promise<void> {
    return containers.removeContainer(this.#parts, bareId(id))
  }

  resizeContainer(id: string, pod: Pod, container: Container): Promise<void> {
    return containers.resizeContainer(this.#parts, bareId(id), { pod, container })
  }

  runHook(
    id: string,
    handler: LifecycleHandler,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    return containers.runAgainst(this.#parts, bareId(id), handler, timeoutMs, signal)
  }

  async probe(runId: string, kind: ContainerProbeKind, probe: Probe): Promise<string | undefined> {
    const { cache } = this.#parts
    const id = bareId(runId)
    const problem = await containers.runAgainst(this.#parts, id, probe, probe.timeoutSeconds * 1000)
    const podUid = cache.ownerOf(id)
    const name = cache.peek(id)?.containers.get(id)?.run.name
    if (podUid !== undefined && name !== undefined) {
      this.probeCounts.note(podUid, name, kind, problem === undefined)
    }
    return problem
  }

  /** A pod that has a start time was admitted, by this agent or an earlier one. */
  async #countRequests(pod: Pod): Promise<void> {
    const { cgroups } = this.#parts
    if (isTerminal(pod)) await cgroups?.discount(pod.metadata.uid)
    else if (pod.status.startTime) await cgroups?.adopt(pod, podResources(pod))
  }
}
