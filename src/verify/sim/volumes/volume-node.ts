// A machine whose agent runs the product's state machine. Its fence, its mount and its pod are
// models.
import { sleep } from '../../../base/index.ts'
import type { Fence } from '../../../kube/addons/local-volumes/fence/fence.ts'
import {
  notNamed,
  VolumeRunner,
  type RunnerParts,
} from '../../../kube/addons/local-volumes/node/index.ts'
import { hasPart } from '../../../kube/addons/local-volumes/node/step.ts'
import type {
  Peer,
  PeerRequest,
  Pipes,
} from '../../../kube/addons/local-volumes/engines/volume-files.ts'
import { mountRefusal } from '../../../kube/addons/local-volumes/mount-gate.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { VolumeVersion } from '../../../kube/api/objects/volume-version.ts'
import type { View } from '../../../kube/client/cache/view.ts'
import type { SimHost } from '../host.ts'
import type { SimMember } from '../members/sim-member.ts'
import type { World } from '../world.ts'
import type { Judge, VolumeDisk, Writes } from './judge.ts'
import { API, AT, type SimApi, type SimLinks } from './sim-api.ts'
import { SimFolder, SimSubvolume, type SimFiles } from './sim-files.ts'

const CALL_MS = 20_000
const SYNC_MS = 700
const GRACE_MS_MAX = 3000
const WITHDRAW_MS = 3000

/** What a node sees of its cluster. */
export interface Surroundings {
  readonly world: World
  readonly api: SimApi
  readonly links: SimLinks
  readonly judge: Judge
  readonly nodes: readonly VolumeNode[]
  readonly isReplicated: boolean
}

/** The disk outlives a power cut. The fence, the mount and the pod outlive the agent. */
export class VolumeNode {
  readonly name: string
  readonly agent: SimMember
  readonly disk: VolumeDisk
  isPodRunning = false
  readonly #cluster: Surroundings
  #runner: VolumeRunner | undefined
  /** The uid of the pod for which the files are mounted. */
  #mountedFor: string | undefined
  /** Undefined while no fence runs. */
  #deadline: number | undefined
  #bootedAt = 0
  readonly #fence: Fence = {
    now: () => this.agent.time.now() - this.#bootedAt,
    deadline: () => this.#deadline ?? 0,
    set: (deadline) => (this.#deadline = deadline),
    dismiss: () => (this.#deadline = undefined),
  }

  constructor(cluster: Surroundings, name: string) {
    this.name = name
    this.#cluster = cluster
    this.disk = cluster.judge.addDisk()
    this.agent = cluster.world.addMember(name)
    this.agent.time.setRate(0.995 + cluster.world.random.next() / 100)
    this.agent.start((host) => this.#runAgent(host))
  }

  get hasFence(): boolean {
    return this.#deadline !== undefined
  }

  /** The pod writes before the fence looks, which is the worse order. */
  tick(): void {
    if (!this.isPodRunning) return
    this.#cluster.judge.write(this.name, this.disk)
    if (this.#fence.now() < (this.#deadline ?? Infinity)) return
    this.#cluster.world.note(`the fence of ${this.name} kills the pod`)
    this.isPodRunning = false
  }

  cutPower(): void {
    this.agent.crash()
    this.isPodRunning = false
    this.#mountedFor = this.#deadline = undefined
    this.#bootedAt = this.agent.time.now()
    const { disk } = this
    if (disk.incoming) disk.incoming.writes = disk.incoming.synced
    disk.points = [...disk.points, ...disk.dropped].toSorted((a, b) => a.serial - b.serial)
    disk.dropped = []
  }

  /** What a backup would save now, with the version that `versionForCopy` gives it. */
  copyForBackup():
    { readonly writes: Writes; readonly version: VolumeVersion | undefined } | undefined {
    const { files, points, isFull } = this.disk
    if (files === undefined || isFull || !this.agent.running || this.agent.paused) return undefined
    const last = points.at(-1)
    files.position = this.#cluster.isReplicated
      ? (last?.serial ?? 0) + (last?.writes === files.writes ? 0 : 1)
      : (files.position ?? 0) + 1
    const { writes, lineage, position } = files
    return { writes, version: lineage && { ...lineage, position } }
  }

  async stopAgent(): Promise<void> {
    await Promise.race([this.#runner?.withdraw(), sleep(this.agent.host.clock, WITHDRAW_MS)])
    this.agent.crash()
  }

  async #runAgent(host: SimHost): Promise<void> {
    const { api, links, judge, isReplicated } = this.#cluster
    const place = { host, judge, disk: this.disk, isMounted: () => this.#mountedFor !== undefined }
    const files = isReplicated ? new SimSubvolume(place) : new SimFolder(place)
    const parts: RunnerParts = {
      ...host,
      signal: new AbortController().signal,
      nodeName: this.name,
      files,
      fence: this.#fence,
      readRecord: async () => this.disk.record,
      writeRecord: (record) => files.writeRecord(record),
      peerOf: (placement, signal) => this.#peerOf(host, placement, signal),
      read: () => links.call(host, API, () => api.view.get(VolumePlacement, AT)),
      write: (placement) => links.call(host, API, () => api.put(VolumePlacement, placement)),
      tell: (_, { message }) => host.log.warn(message),
    }
    this.#runner = undefined
    let cache: View | undefined
    const follow = (view: View): void => {
      cache = view
      const placement = view.get(VolumePlacement, AT)
      if (placement === undefined) return
      if (this.#runner !== undefined) this.#runner.see(placement)
      else if (hasPart(placement, this.name)) this.#runner = new VolumeRunner(parts, placement)
    }
    const keepPod = async (): Promise<never> => {
      for (; ; await sleep(host.clock, SYNC_MS)) {
        if (cache) await this.#syncPod(host, files, cache.get(Pod, AT)).catch(() => undefined)
      }
    }
    await Promise.all([api.watch(host, follow), keepPod()])
  }

  async #syncPod(host: SimHost, files: SimFiles, pod: Pod | undefined): Promise<void> {
    const { api, links } = this.#cluster
    const own = pod?.spec.nodeName === this.name ? pod : undefined
    const wanted = own && !isDeleting(own) ? own.metadata.uid : undefined
    if (this.#mountedFor !== undefined && this.#mountedFor !== wanted) {
      await sleep(host.clock, host.random.below(GRACE_MS_MAX))
      host.log.info('ends the pod')
      this.isPodRunning = false
      this.#mountedFor = undefined
    }
    if (own === undefined) return
    if (wanted === undefined) return links.call(host, API, () => api.remove(own))
    if (this.#mountedFor === undefined) await files.locked(() => this.#mount(host, wanted))
    if (this.#mountedFor === undefined || this.isPodRunning || !this.#isOpen()) return
    host.log.info('starts the pod')
    this.isPodRunning = true
  }

  async #mount(host: SimHost, uid: string): Promise<void> {
    const { api, links } = this.#cluster
    if (this.disk.files === undefined) return
    const placement = await links.call(host, API, () => api.view.get(VolumePlacement, AT))
    const isConfirmed = !this.disk.files?.lineage || this.#runner?.mayMount === true
    if (placement && mountRefusal(placement, this.name, isConfirmed) !== undefined) return
    if (this.#isOpen()) this.#mountedFor = uid
  }

  /** As `ProcessFence.assertOpen`. */
  #isOpen(): boolean {
    return !this.#cluster.isReplicated || this.#fence.deadline() > this.#fence.now() + 1000
  }

  #peerOf(host: SimHost, { spec }: VolumePlacement, signal: AbortSignal): Peer {
    const { links, nodes } = this.#cluster
    const other = nodes.find(({ name }) => name === spec.receiver) as VolumeNode
    const caller = { node: this.name, epoch: spec.epoch }
    const call = (request: PeerRequest, timeoutMs = CALL_MS, pipes?: Pipes): Promise<unknown> =>
      new Promise((resolve, reject) => {
        signal.throwIfAborted()
        const end = (): void => reject(new Error('the connection is closed'))
        signal.addEventListener('abort', end)
        void links
          .call(host, other.name, () => other.#serve(caller, request, pipes), timeoutMs)
          .then(resolve, reject)
          .finally(() => signal.removeEventListener('abort', end))
      })
    return {
      call,
      pipe: async (request, pipes) => void (await call(request, CALL_MS, pipes)),
      sentBytes: 0,
    }
  }

  async #serve(...request: Parameters<VolumeRunner['serve']>): Promise<unknown> {
    if (!this.agent.running) throw new Error('the connection is refused')
    // A paused agent reads the request when it resumes.
    await sleep(this.agent.host.clock, this.agent.host.random.below(3))
    if (this.#runner === undefined) throw notNamed(request[0].node)
    return this.#runner.serve(...request)
  }
}
