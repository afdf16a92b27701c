import type { Clock } from '../../../base/index.ts'
import type { Container, LifecycleHandler, Pod } from '../../api/generated/core.ts'
import { NOTHING_RUNS, SIMULATED_LABEL } from '../../api/objects/simulated.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type {
  PodChangeCause,
  RuntimePodState,
  ContainerProbeKind,
  ContainerRunConfig,
  ContainerRuntime,
  RuntimeInfo,
  RuntimeSandbox,
  SandboxConfig,
} from './runtime.ts'
import { scriptOf, scriptProblems } from './script.ts'
import { SimulatedContainer } from './simulated-container.ts'
import { SimulatedNodeAddresses } from './simulated-node-addresses.ts'

interface SimulatedPod {
  readonly uid: string
  readonly sandboxes: Map<string, RuntimeSandbox>
  readonly containers: Map<string, SimulatedContainer>
}

/** A runtime in which nothing executes. A pod's annotations say how its containers behave. */
export class SimulatedRuntime implements ContainerRuntime {
  readonly info: RuntimeInfo
  readonly #notices: readonly KubeEventDraft[]
  readonly #clock: Clock
  readonly #network: SimulatedNodeAddresses
  readonly #pods = new Map<string, SimulatedPod>()
  /** The pod of each sandbox and container, by their ids. */
  readonly #owners = new Map<string, SimulatedPod>()
  readonly #watchers = new Set<(podUid: string, cause: PodChangeCause) => void>()

  constructor(clock: Clock, nodeName: string, isFallback = false) {
    this.#notices = isFallback ? [warning('Simulated', NOTHING_RUNS)] : []
    this.#clock = clock
    this.#network = new SimulatedNodeAddresses(nodeName)
    this.info = {
      version: 'simulated://1',
      osImage: 'Simulated (nothing executes)',
      architecture: 'amd64',
      labels: { [SIMULATED_LABEL]: 'true' },
      hostIps: [this.#network.hostIp],
      startNote: 'simulated: nothing executes',
    }
  }

  /** Kills all containers, so that no timer is left. */
  close(): void {
    for (const pod of this.#pods.values()) for (const one of pod.containers.values()) one.kill()
  }

  watch(onChange: (podUid: string, cause: PodChangeCause) => void, signal: AbortSignal): void {
    if (signal.aborted) return
    this.#watchers.add(onChange)
    signal.addEventListener('abort', () => this.#watchers.delete(onChange), { once: true })
  }

  async listPods(): Promise<readonly string[]> {
    return [...this.#pods.keys()]
  }

  async podState(podUid: string): Promise<RuntimePodState> {
    const pod = this.#pods.get(podUid)
    return {
      sandboxes: [...(pod?.sandboxes.values() ?? [])],
      runs: [...(pod?.containers.values() ?? [])].map(({ run }) => run),
    }
  }

  review(pod: Pod): readonly KubeEventDraft[] {
    for (const one of this.#pods.get(pod.metadata.uid)?.containers.values() ?? []) one.reread(pod)
    const problems = scriptProblems(pod).map((message) => warning('InvalidAnnotation', message))
    return [...this.#notices, ...problems]
  }

  /** A simulated pod has nothing but its sandboxes. */
  async releasePod(): Promise<void> {}

  async runSandbox(config: SandboxConfig): Promise<void> {
    const { attempt } = config
    const { uid } = config.pod.metadata
    const id = `${uid}-${attempt}`
    if (this.#owners.has(id)) throw new Error(`the sandbox ${id} exists already`)
    const ips = config.pod.spec.hostNetwork === true ? [] : this.#network.allocate(config)
    const pod = this.#pods.getOrInsertComputed(uid, () => ({
      uid,
      sandboxes: new Map(),
      containers: new Map(),
    }))
    this.#owners.set(id, pod)
    pod.sandboxes.set(id, { id, attempt, ips, isReady: true })
    this.#changed(uid)
  }

  async stopSandbox(id: string): Promise<void> {
    const pod = this.#owners.get(id)
    const sandbox = pod?.sandboxes.get(id)
    if (pod === undefined || sandbox?.isReady !== true) return
    for (const one of pod.containers.values()) if (one.run.sandboxId === id) one.kill()
    this.#network.release(sandbox.ips)
    pod.sandboxes.set(id, { ...sandbox, isReady: false })
    this.#changed(pod.uid)
  }

  async removeSandbox(id: string): Promise<void> {
    await this.stopSandbox(id)
    const pod = this.#owners.get(id)
    if (pod === undefined) return
    for (const { run } of pod.containers.values()) if (run.sandboxId === id) this.#remove(run.id)
    this.#remove(id)
    if (pod.sandboxes.size === 0) this.#pods.delete(pod.uid)
  }

  /** The node has every image, except one whose pull shall fail. */
  async findImage(pod: Pod, container: Container): Promise<string | undefined> {
    return scriptOf(pod, container).canPull ? `simulated://${container.image}` : undefined
  }

  async pullImage(pod: Pod, container: Container): Promise<string> {
    const id = await this.findImage(pod, container)
    if (id === undefined) throw new Error(simulatedFailure('pull'))
    return id
  }

  async createContainer(config: ContainerRunConfig): Promise<string> {
    const pod = this.#owners.get(config.sandboxId)
    if (pod?.sandboxes.get(config.sandboxId)?.isReady !== true) {
      throw new Error(`the sandbox ${config.sandboxId} is not running`)
    }
    const container = new SimulatedContainer(config, this.#clock, () => this.#changed(pod.uid))
    const { id } = container.run
    if (this.#owners.has(id)) throw new Error(`the container ${id} exists already`)
    pod.containers.set(id, container)
    this.#owners.set(id, pod)
    this.#changed(pod.uid)
    return id
  }

  async startContainer(id: string): Promise<void> {
    const container = this.#container(id)
    await container?.start()
    if (container?.run.startedAt === undefined) throw new Error('the container was stopped')
  }

  async stopContainer(id: string, graceMs: number): Promise<void> {
    await this.#container(id)?.stop(graceMs)
  }

  async removeContainer(id: string): Promise<void> {
    this.#remove(id)
  }

  /** A simulated container uses no resources. */
  async resizeContainer(): Promise<void> {}

  /** A `sleep` takes its time. Other hooks succeed at once. */
  async runHook(
    id: string,
    { sleep }: LifecycleHandler,
    timeoutMs: number,
  ): Promise<string | undefined> {
    await this.#container(id)?.wait(Math.min((sleep?.seconds ?? 0) * 1000, timeoutMs))
    return undefined
  }

  async probe(id: string, kind: ContainerProbeKind): Promise<string | undefined> {
    const container = this.#container(id)
    if (container?.run.state !== 'running') return 'the container is not running'
    if (kind === 'readiness' && !container.script.isReady) return simulatedFailure('ready')
    return kind === 'liveness' && !container.script.isLive ? simulatedFailure('live') : undefined
  }

  #container(id: string): SimulatedContainer | undefined {
    return this.#owners.get(id)?.containers.get(id)
  }

  #remove(id: string): void {
    const pod = this.#owners.get(id)
    pod?.containers.get(id)?.kill()
    pod?.containers.delete(id)
    pod?.sandboxes.delete(id)
    this.#owners.delete(id)
  }

  #changed(podUid: string): void {
    for (const onChange of this.#watchers) onChange(podUid, 'state')
  }
}

function simulatedFailure(setting: string): string {
  return `the annotation simulated.keelson.io/${setting} says so`
}
