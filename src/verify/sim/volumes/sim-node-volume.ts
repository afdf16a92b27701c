// One volume on one machine. Its state machine is the product's. Its disk, its fence, its mount and
// its pod are models.
import { sleep } from '../../../base/index.ts'
import type {
  VolumeReplicaClient,
  VolumeReplicaRequest,
  CopyProcessPipes,
} from '../../../kube/addons/local-volumes/engines/volume-files.ts'
import type { VolumeFence } from '../../../kube/addons/local-volumes/fence/fence.ts'
import { mountRefusal } from '../../../kube/addons/local-volumes/mount-gate.ts'
import { isPooled } from '../../../kube/addons/local-volumes/names.ts'
import {
  notNamed,
  VolumeStateMachineRunner,
  type VolumeRunnerDeps,
} from '../../../kube/addons/local-volumes/node/index.ts'
import { hasPart } from '../../../kube/addons/local-volumes/node/step.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { VolumeVersion } from '../../../kube/api/objects/volume-version.ts'
import type { SimHost } from '../host.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'
import type { SimVolumeDisk, VolumeSimJudgeHooks, VolumeWriteBitset } from './volume-sim-judge.ts'
import { API, type VolumeSimKubeApi, type VolumeSimNetwork } from './sim-api.ts'
import { SimFolderVolumeEngine, SimBtrfsVolumeEngine } from './sim-files.ts'

const CALL_MS = 20_000

/** What a node sees of its cluster. */
export interface VolumeSimEnvironment {
  readonly world: SimWorld
  readonly api: VolumeSimKubeApi
  readonly links: VolumeSimNetwork
  readonly nodes: readonly SimVolumeMachine[]
  observerOf(handle: string): VolumeSimJudgeHooks
}

/** What a volume knows of its own machine, and of its peers. */
export interface SimVolumeMachine {
  readonly name: string
  readonly agent: SimProcessWithDisk
  volumeOf(handle: string): SimNodeVolume
}

/** The disk outlives a power cut. The fence, the mount and the pod outlive the agent. */
export class SimNodeVolume {
  readonly handle: string
  readonly disk: SimVolumeDisk
  isPodRunning = false
  /** The pod for which the files are mounted. */
  mountedFor: Readonly<Record<'name' | 'uid', string>> | undefined
  readonly #cluster: VolumeSimEnvironment
  readonly #machine: SimVolumeMachine
  /** What the present run of the agent has made for this volume. */
  #files: SimFolderVolumeEngine | SimBtrfsVolumeEngine | undefined
  #run:
    | {
        readonly runner: VolumeStateMachineRunner
        readonly uid: string
        readonly ending: AbortController
      }
    | undefined
  /** Undefined while no fence runs. */
  #deadline: number | undefined
  #bootedAt = 0
  readonly #fence: VolumeFence = {
    now: () => this.#machine.agent.time.now() - this.#bootedAt,
    deadline: () => this.#deadline ?? 0,
    set: (deadline) => (this.#deadline = deadline),
    dismiss: () => (this.#deadline = undefined),
  }

  constructor(cluster: VolumeSimEnvironment, machine: SimVolumeMachine, handle: string) {
    this.handle = handle
    this.#cluster = cluster
    this.#machine = machine
    this.disk = cluster.observerOf(handle).addDisk()
  }

  get hasFence(): boolean {
    return this.#deadline !== undefined
  }

  /** The pod writes before the fence looks, which is the worse order. */
  tick(): void {
    if (!this.isPodRunning) return
    const { name } = this.#machine
    this.#cluster.observerOf(this.handle).write(name, this.disk)
    if (this.#fence.now() < (this.#deadline ?? Infinity)) return
    this.#cluster.world.note(`the fence of ${name} kills the pod`)
    this.isPodRunning = false
  }

  cutPower(): void {
    this.isPodRunning = false
    this.mountedFor = this.#deadline = undefined
    this.#bootedAt = this.#machine.agent.time.now()
    const { disk } = this
    if (disk.incoming) disk.incoming.writes = disk.incoming.synced
    disk.points = [...disk.points, ...disk.dropped].toSorted((a, b) => a.serial - b.serial)
    disk.dropped = []
  }

  /** What a backup would save now, with the version that `versionForCopy` gives it. */
  copyForBackup():
    | { readonly writes: VolumeWriteBitset; readonly version: VolumeVersion | undefined }
    | undefined {
    const { files, points, isFull } = this.disk
    const { running, paused } = this.#machine.agent
    if (files === undefined || isFull || !running || paused) return undefined
    const last = points.at(-1)
    files.position = isPooled(this.handle)
      ? (last?.serial ?? 0) + (last?.writes === files.writes ? 0 : 1)
      : (files.position ?? 0) + 1
    const { writes, lineage, position } = files
    return { writes, version: lineage && { ...lineage, position } }
  }

  /** A new agent has none of the last one's state. */
  onAgentStart(): void {
    this.#files = this.#run = undefined
  }

  /** Takes the placement that the agent's cache has for this handle. */
  follow(host: SimHost, placement: VolumePlacement | undefined): void {
    if (this.#run !== undefined && this.#run.uid !== placement?.metadata.uid) {
      this.#run.ending.abort()
      this.#run = undefined
    }
    if (placement === undefined) return
    if (this.#run !== undefined) return this.#run.runner.see(placement)
    if (!hasPart(placement, this.#machine.name)) return
    const ending = new AbortController()
    const runner = new VolumeStateMachineRunner(
      this.#partsFor(host, placement, ending.signal),
      placement,
    )
    this.#run = { runner, uid: placement.metadata.uid, ending }
  }

  async withdraw(): Promise<void> {
    await this.#run?.runner.withdraw()
  }

  /** Mounts the files of the PersistentVolume `name` for a pod, and starts that, if it may. */
  async startPod(host: SimHost, name: string, pod: SimNodeVolume['mountedFor']): Promise<void> {
    if (this.mountedFor === undefined)
      await this.#filesOf(host).locked(() => this.#mount(host, name, pod))
    if (this.mountedFor?.uid !== pod?.uid || this.isPodRunning || !this.#isOpen()) return
    host.log.info('starts the pod')
    this.isPodRunning = true
  }

  async #mount(host: SimHost, name: string, pod: SimNodeVolume['mountedFor']): Promise<void> {
    const { api, links } = this.#cluster
    if (this.disk.files === undefined) return
    const placement = await links.call(host, API, () => api.view.get(VolumePlacement, { name }))
    const isConfirmed = !this.disk.files?.lineage || this.#run?.runner.mayMount === true
    const target = { nodeName: this.#machine.name, id: this.handle }
    if (mountRefusal(placement, target, isConfirmed) === undefined && this.#isOpen())
      this.mountedFor = pod
  }

  /** As `ExternalProcessVolumeFence.assertOpen`. */
  #isOpen(): boolean {
    return !isPooled(this.handle) || this.#fence.deadline() > this.#fence.now() + 1000
  }

  #filesOf(host: SimHost): SimFolderVolumeEngine | SimBtrfsVolumeEngine {
    if (this.#files === undefined) {
      const judge = this.#cluster.observerOf(this.handle)
      const place = { host, judge, disk: this.disk, isMounted: () => this.mountedFor !== undefined }
      this.#files = isPooled(this.handle)
        ? new SimBtrfsVolumeEngine(place)
        : new SimFolderVolumeEngine(place)
    }
    return this.#files
  }

  #partsFor(host: SimHost, { metadata }: VolumePlacement, signal: AbortSignal): VolumeRunnerDeps {
    const { api, links } = this.#cluster
    const files = this.#filesOf(host)
    return {
      ...host,
      signal,
      nodeName: this.#machine.name,
      files,
      fence: this.#fence,
      readRecord: async () => this.disk.record,
      writeRecord: (record) => files.writeRecord(record),
      peerOf: (placement, ending) => this.#peerOf(host, placement, ending),
      read: () => links.call(host, API, () => api.view.get(VolumePlacement, metadata)),
      write: (placement) => links.call(host, API, () => api.put(VolumePlacement, placement)),
      tell: (_, { message }) => host.log.warn(message),
    }
  }

  #peerOf(host: SimHost, { spec }: VolumePlacement, signal: AbortSignal): VolumeReplicaClient {
    const { links, nodes } = this.#cluster
    const machine = nodes.find(({ name }) => name === spec.receiver) as SimVolumeMachine
    const other = machine.volumeOf(this.handle)
    const caller = { node: this.#machine.name, epoch: spec.epoch }
    const call = (
      request: VolumeReplicaRequest,
      timeoutMs = CALL_MS,
      pipes?: CopyProcessPipes,
    ): Promise<unknown> =>
      new Promise((resolve, reject) => {
        signal.throwIfAborted()
        const end = (): void => reject(new Error('the connection is closed'))
        signal.addEventListener('abort', end)
        void links
          .call(host, machine.name, () => other.#serve(caller, request, pipes), timeoutMs)
          .then(resolve, reject)
          .finally(() => signal.removeEventListener('abort', end))
      })
    return {
      call,
      pipe: async (request, pipes) => {
        await call(request, CALL_MS, pipes)
      },
      sentBytes: 0,
    }
  }

  async #serve(...request: Parameters<VolumeStateMachineRunner['serve']>): Promise<unknown> {
    const { agent } = this.#machine
    if (!agent.running) throw new Error('the connection is refused')
    // A paused agent reads the request when it resumes.
    await sleep(agent.host.clock, agent.host.random.below(3))
    if (this.#run === undefined) throw notNamed(request[0].node)
    return this.#run.runner.serve(...request)
  }
}
