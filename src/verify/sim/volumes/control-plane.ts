// The product's placer, and models of the other controllers that pods and their volumes need.
import { placer } from '../../../kube/addons/local-volumes/control/placer.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { affinityTo, LOCAL_DRIVER, nodeOfVolume } from '../../../kube/api/objects/local-volumes.ts'
import {
  POOLED_PREFIX,
  RECORDS_PLACEMENTS,
  settingKey,
  VOLUME_MARKS,
} from '../../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import { isDeleting, keysOf } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import type { Write } from '../../../kube/client/runner/writes.ts'
import type { SimHost } from '../host.ts'
import type { VolumeSimEnvironment } from './sim-node-volume.ts'
import { API, AT, type VolumeSimKubeApi, type VolumeSimNetwork } from './sim-api.ts'

const NOT_READY_MS = 25_000

/** The settings of each simulated volume. They are short, so that a run has snapshots. */
export const VOLUME_SETTINGS: Readonly<Record<string, string>> = {
  [settingKey('snapshot-every')]: '20s',
  [settingKey('max-copy-age')]: '30s',
}

export function handleOf(name: string, isReplicated: boolean): string {
  return isReplicated ? POOLED_PREFIX + name : name
}

/** Creates a bound claim and its volume. */
export function provision(api: VolumeSimKubeApi, node: string, isReplicated: boolean): void {
  const { name } = AT
  const claim = api.put(PersistentVolumeClaim, {
    metadata: AT,
    spec: { volumeName: name },
    status: {},
  })
  const spec = {
    capacity: { storage: '1Gi' },
    claimRef: claim.metadata,
    csi: { driver: LOCAL_DRIVER, volumeHandle: handleOf(name, isReplicated) },
    nodeAffinity: affinityTo(node),
  }
  api.put(PersistentVolume, { metadata: { name, annotations: VOLUME_SETTINGS }, spec, status: {} })
}

/** Registers the nodes that the API hears, and marks the silent ones as not ready. */
export class SimNodeMonitor {
  readonly #cluster: VolumeSimEnvironment
  readonly #silentMs = new Map<string, number>()

  constructor(cluster: VolumeSimEnvironment) {
    this.#cluster = cluster
  }

  silenceOf(name: string): number {
    return this.#silentMs.get(name) ?? Infinity
  }

  tick(elapsedMs: number): void {
    const { api, links, nodes } = this.#cluster
    for (const { name, agent } of nodes) {
      const isHeard = agent.running && !agent.paused && !links.has('cut', name, API)
      const silentMs = isHeard ? 0 : (this.#silentMs.get(name) ?? 0) + elapsedMs
      this.#silentMs.set(name, silentMs)
      if (isHeard || api.view.get(Node, { name })) setReady(api, name, silentMs < NOT_READY_MS)
    }
  }
}

function setReady(api: VolumeSimKubeApi, name: string, isUp: boolean): void {
  const node = api.view.get(Node, { name })
  if (node !== undefined && isReady(node) === isUp) return
  api.patch(Node, name, {
    metadata: { name, annotations: { [VOLUME_MARKS.transfers]: RECORDS_PLACEMENTS } },
    spec: {},
    status: {
      conditions: [{ type: 'Ready', status: isUp ? 'True' : 'Unknown' }],
      allocatable: { pods: '9' },
    },
  })
}

/** The volume of the claim of this name. A pod has the name of its claim. */
export function volumeOfClaim(
  view: InformerCacheReader,
  name: string,
): PersistentVolume | undefined {
  const { volumeName = '' } = view.get(PersistentVolumeClaim, { name })?.spec ?? {}
  return view.get(PersistentVolume, { name: volumeName })
}

/** One step of a StatefulSet's controller, the scheduler and the garbage collector of pods. */
export function keepPod(api: VolumeSimKubeApi, name: string): void {
  const pod = api.view.get(Pod, { name })
  const volume = volumeOfClaim(api.view, name)
  const node = api.view.get(Node, { name: pod?.spec.nodeName ?? '' })
  if (pod === undefined) {
    const metadata = { ...AT, name, ownerReferences: [{ kind: 'StatefulSet', controller: true }] }
    const volumes = [{ name, persistentVolumeClaim: { claimName: name } }]
    api.put(Pod, { metadata, spec: { volumes, containers: [] }, status: {} })
  } else if (node?.spec.taints && !isReady(node)) {
    // The only taint is that of a node which is out of service.
    api.remove(pod)
  } else if (!pod.spec.nodeName && volume && !volume.metadata.annotations?.[VOLUME_MARKS.held]) {
    const nodeName = nodeOfVolume(volume) ?? ''
    const target = api.view.get(Node, { name: nodeName })
    if (target && isReady(target) && !target.spec.taints)
      api.patch(Pod, name, { spec: { nodeName } })
  }
}

/** Deletes a pod gracefully: its agent removes the object. */
export function evict(api: VolumeSimKubeApi, pod: Pod | undefined): void {
  const present = pod && api.view.get(Pod, pod.metadata)
  if (!present?.spec.nodeName || present.metadata.uid !== pod?.metadata.uid) return
  const metadata = { deletionTimestamp: '2026-01-01T00:00:00Z' }
  if (!isDeleting(present)) api.patch(Pod, present.metadata.name, { metadata })
}

/** Plans over a cache, and sends the writes over the network. */
export function runPlacer(
  host: SimHost,
  api: VolumeSimKubeApi,
  links: VolumeSimNetwork,
): Promise<never> {
  const memories = new Map<string, unknown>()
  const planVolume = async (view: InformerCacheReader, key: string): Promise<void> => {
    const times = { now: host.clock.wallTime(), monotonic: host.clock.now() }
    const context = { ...view, ...times, refused: undefined, memory: memories.get(key) }
    const { memory, writes = [] } = placer.plan(key, context)
    if (memory === undefined) memories.delete(key)
    else memories.set(key, memory)
    const claim = view.get(PersistentVolume, { name: key })?.spec.claimRef?.name ?? ''
    for (const write of writes.flat()) {
      await links.call(host, API, () => apply(api, write, view.get(Pod, { name: claim })))
    }
  }
  return api.watch(
    host,
    async (view) => {
      const keys = keysOf([...view.list(PersistentVolume), ...view.list(VolumePlacement)])
      for (const key of new Set(keys)) await planVolume(view, key)
    },
    () => memories.size > 0,
  )
}

function apply(api: VolumeSimKubeApi, write: Write, pod: Pod | undefined): void {
  // The placer's only task is an eviction.
  if (write.verb === 'task') evict(api, pod)
  else if (write.verb === 'patch')
    api.amend(write.resource, write.object.metadata.name, write.patch)
  else if (write.verb !== 'delete') api.put(write.resource, write.object)
  else if (write.resource.kind === Pod.kind && write.gracePeriodSeconds !== 0) evict(api, pod)
  else api.remove(write.object)
}
