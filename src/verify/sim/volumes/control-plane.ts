// The product's placer, and models of the other controllers that one pod and its volume need.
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
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import type { Write } from '../../../kube/client/runner/writes.ts'
import type { SimHost } from '../host.ts'
import { API, AT, type SimApi, type SimLinks } from './sim-api.ts'

/** Creates a bound claim and its volume. */
export function provision(api: SimApi, node: string, isReplicated: boolean): void {
  const { name } = AT
  const claim = api.put(PersistentVolumeClaim, {
    metadata: AT,
    spec: { volumeName: name },
    status: {},
  })
  const annotations = { [settingKey('snapshot-every')]: '20s', [settingKey('max-copy-age')]: '30s' }
  const spec = {
    capacity: { storage: '1Gi' },
    claimRef: claim.metadata,
    csi: { driver: LOCAL_DRIVER, volumeHandle: isReplicated ? POOLED_PREFIX + name : name },
    nodeAffinity: affinityTo(node),
  }
  api.put(PersistentVolume, { metadata: { name, annotations }, spec, status: {} })
}

/** Registers a node, or changes its condition. */
export function setReady(api: SimApi, name: string, isUp: boolean): void {
  const node = api.view.get(Node, { name })
  if (node !== undefined && isReady(node) === isUp) return
  api.patch(Node, name, {
    metadata: { name, annotations: { [VOLUME_MARKS.transfers]: RECORDS_PLACEMENTS } },
    spec: {},
    status: {
      conditions: [{ type: 'Ready', status: isUp ? 'True' : 'Unknown' }],
      allocatable: { pods: '1' },
    },
  })
}

/** One step of a StatefulSet's controller, the scheduler and the garbage collector of pods. */
export function keepPod(api: SimApi): void {
  const pod = api.view.get(Pod, AT)
  const volume = api.view.get(PersistentVolume, AT)
  const node = api.view.get(Node, { name: pod?.spec.nodeName ?? '' })
  if (pod === undefined) {
    const metadata = { ...AT, ownerReferences: [{ kind: 'StatefulSet', controller: true }] }
    const volumes = [{ name: AT.name, persistentVolumeClaim: { claimName: AT.name } }]
    api.put(Pod, { metadata, spec: { volumes, containers: [] }, status: {} })
  } else if (node?.spec.taints && !isReady(node)) {
    // The only taint is that of a node which is out of service.
    api.remove(pod)
  } else if (!pod.spec.nodeName && volume && !volume.metadata.annotations?.[VOLUME_MARKS.held]) {
    const nodeName = nodeOfVolume(volume) ?? ''
    const target = api.view.get(Node, { name: nodeName })
    if (target && isReady(target) && !target.spec.taints)
      api.patch(Pod, AT.name, { spec: { nodeName } })
  }
}

/** Deletes a pod gracefully: its agent removes the object. */
export function evict(api: SimApi, pod: Pod | undefined): void {
  const present = api.view.get(Pod, AT)
  if (!present?.spec.nodeName || present.metadata.uid !== pod?.metadata.uid) return
  const metadata = { deletionTimestamp: '2026-01-01T00:00:00Z' }
  if (!isDeleting(present)) api.patch(Pod, AT.name, { metadata })
}

/** Plans over a cache, and sends the writes over the network. */
export function runPlacer(host: SimHost, api: SimApi, links: SimLinks): Promise<never> {
  let memory: unknown
  return api.watch(
    host,
    async (view) => {
      const times = { now: host.clock.wallTime(), monotonic: host.clock.now() }
      const plan = placer.plan(AT.name, { ...view, ...times, refused: undefined, memory })
      memory = plan.memory
      for (const write of plan.writes?.flat() ?? []) {
        await links.call(host, API, () => apply(api, write, view.get(Pod, AT)))
      }
    },
    () => memory !== undefined,
  )
}

function apply(api: SimApi, write: Write, pod: Pod | undefined): void {
  // The placer's only task is an eviction.
  if (write.verb === 'task') evict(api, pod)
  else if (write.verb === 'patch') api.patch(write.resource, AT.name, write.patch)
  else if (write.verb !== 'delete') api.put(write.resource, write.object)
  else if (write.resource.kind === Pod.kind && write.gracePeriodSeconds !== 0) evict(api, pod)
  else api.remove(write.object)
}
