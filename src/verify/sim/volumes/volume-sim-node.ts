// A machine with an agent, which follows the placements and the pods of its volumes.
import { sleep } from '../../../base/index.ts'
import { reportUnlisted } from '../../../kube/addons/local-volumes/node/unlisted.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import type { SimHost } from '../host.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import { volumeOfClaim } from './control-plane.ts'
import {
  SimNodeVolume,
  type SimVolumeMachine,
  type VolumeSimEnvironment,
} from './sim-node-volume.ts'
import { API } from './sim-api.ts'
import { simClient } from './sim-client.ts'

const SYNC_MS = 700
const GRACE_MS_MAX = 3000
const WITHDRAW_MS = 3000

export class VolumeSimNode implements SimVolumeMachine {
  readonly name: string
  readonly agent: SimProcessWithDisk
  /** By their handles. */
  readonly volumes: Map<string, SimNodeVolume> = new Map()
  readonly #cluster: VolumeSimEnvironment

  constructor(cluster: VolumeSimEnvironment, name: string) {
    this.name = name
    this.#cluster = cluster
    this.agent = cluster.world.addMember(name)
    this.agent.time.setRate(0.995 + cluster.world.random.next() / 100)
    this.agent.start((host) => this.#runAgent(host))
  }

  /** A volume that the machine has never had has an empty disk. */
  volumeOf(handle: string): SimNodeVolume {
    return this.volumes.getOrInsertComputed(
      handle,
      () => new SimNodeVolume(this.#cluster, this, handle),
    )
  }

  tick(): void {
    for (const volume of this.volumes.values()) volume.tick()
  }

  cutPower(): void {
    this.agent.crash()
    for (const volume of this.volumes.values()) volume.cutPower()
  }

  async stopAgent(): Promise<void> {
    const withdrawn = Promise.all([...this.volumes.values()].map((one) => one.withdraw()))
    await Promise.race([withdrawn, sleep(this.agent.host.clock, WITHDRAW_MS)])
    this.agent.crash()
  }

  async #runAgent(host: SimHost): Promise<void> {
    for (const volume of this.volumes.values()) volume.onAgentStart()
    let cache: InformerCacheReader | undefined
    const follow = (view: InformerCacheReader): void => {
      cache = view
      const placements = view.list(VolumePlacement)
      const handles = new Set([
        ...this.volumes.keys(),
        ...placements.map(({ spec }) => spec.handle),
      ])
      for (const handle of handles) {
        this.volumeOf(handle).follow(
          host,
          placements.find(({ spec }) => spec.handle === handle),
        )
      }
    }
    const keepInSync = async (
      sync: (view: InformerCacheReader) => Promise<void>,
    ): Promise<never> => {
      for (; ; await sleep(host.clock, SYNC_MS)) {
        if (cache) await sync(cache).catch(() => undefined)
      }
    }
    let reported: InformerCacheReader | undefined
    await Promise.all([
      this.#cluster.api.watch(host, follow),
      keepInSync(async (view) => {
        await this.#syncPods(host, view)
        if (view !== reported) await this.#reportUnlisted(host, view)
        reported = view
      }),
    ])
  }

  async #syncPods(host: SimHost, view: InformerCacheReader): Promise<void> {
    const { api, links } = this.#cluster
    const own = view.list(Pod).filter(({ spec }) => spec.nodeName === this.name)
    for (const volume of this.volumes.values()) {
      const { mountedFor } = volume
      const isWanted = own.some((pod) => pod.metadata.uid === mountedFor?.uid && !isDeleting(pod))
      if (mountedFor === undefined || isWanted) continue
      await sleep(host.clock, host.random.below(GRACE_MS_MAX))
      host.log.info('ends the pod')
      volume.isPodRunning = false
      volume.mountedFor = undefined
    }
    for (const pod of own) {
      const { metadata, spec } = volumeOfClaim(view, pod.metadata.name) ?? {}
      if (isDeleting(pod)) await links.call(host, API, () => api.remove(pod))
      else if (metadata && spec?.csi)
        await this.volumeOf(spec.csi.volumeHandle).startPod(host, metadata.name, pod.metadata)
    }
  }

  async #reportUnlisted(host: SimHost, view: InformerCacheReader): Promise<void> {
    const node = view.get(Node, this)
    if (node === undefined) return
    await reportUnlisted({
      client: simClient(this.#cluster, host),
      node,
      placements: view.list(VolumePlacement),
      readRecords: async () => [...this.volumes.values()].flatMap(({ disk }) => disk.record ?? []),
      hasData: async (handle) => {
        const { files, points } = this.volumeOf(handle).disk
        return files !== undefined || points.length > 0
      },
    })
  }
}
