// Controllers that stand in for what runs outside a control plane: nodes, provisioners and kubectl.
import {
  ConfigMap,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from '../../../api/generated/core.ts'
import { PodDisruptionBudget } from '../../../api/generated/policy.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { isActive, isReady } from '../../../api/objects/pods.ts'
import { isDeleting, keysOf, type Resource } from '../../../api/objects/resource.ts'
import {
  classNameOf,
  PROVISIONED_BY,
  PROVISIONER,
  SELECTED_NODE,
} from '../../../api/objects/volumes.ts'
import { timeText } from '../../../api/times.ts'
import { PODS_BY_NODE } from '../../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { evictPod, isMovable } from '../../../client/drain.ts'
import {
  defineController,
  watch,
  type Controller,
  type ReconcilePlan,
} from '../../../client/runner/controller.ts'
import { create, patch, remove, task, type Write } from '../../../client/runner/writes.ts'
import { lackOfImage } from '../images.ts'
import { lackOf, needsOf } from '../needs.ts'
import { lackOfPort } from '../probes.ts'

/** What the stand-ins know beside the objects. */
export interface PlanSandboxScenario {
  /** The UIDs of the pods that had a node in the real cluster. They stay as ready as they were. */
  readonly placed: ReadonlySet<string>
  /** The UIDs of the pods that start again on the node where they ran. */
  readonly restarted: ReadonlySet<string>
  /** Whether an object that the copy lacks is known not to exist. */
  readonly isListed: (resource: Resource) => boolean
  readonly hasScheduler: boolean
  readonly lost: Set<string>
  readonly drained: Set<string>
  /** By workload, how many milliseconds its first new pods come late. */
  readonly delays: Map<string, number>
}

/** The reason of the `Ready` condition of a pod that lacks a ConfigMap, Secret, image or port. */
export const UNSTARTABLE = 'Unstartable'

/** Starting takes longer than stopping, so the lowest number of ready pods errs low. */
const START_MS = 5000
const STOP_MS = 1000
/** Takes all pods if the scheduler cannot run. */
const ANY_NODE = 'unknown'

/** Starts each new pod and ends each deleted one, on every node that answers. */
export function nodeAgents(scene: PlanSandboxScenario): Controller {
  const unready = (view: InformerCacheReader, namespace: string | undefined): string[] =>
    keysOf(view.list(Pod, namespace).filter((pod) => !isReady(pod)))
  return defineController<Pod, { readonly step: string; readonly at: number }>({
    name: 'simulated-nodes',
    for: Pod,
    concurrency: 64,
    wakesOn: (pod) => isDeleting(pod) || !scene.placed.has(pod.metadata.uid),
    watches: [
      watch(Node),
      ...[ConfigMap, Secret].map((resource: Resource) =>
        watch(resource, (now, _, view) => (now ? unready(view, now.metadata.namespace) : [])),
      ),
    ],
    plan(pod, view) {
      const { metadata, spec } = pod
      const later = (
        verb: string,
        ms: number,
        write: Write,
      ): ReconcilePlan<{ step: string; at: number }, never> => {
        const step = `${verb} ${metadata.uid}`
        const at = view.memory?.step === step ? view.memory.at : view.now + ms
        return view.now < at ? { wakeAt: at, memory: { step, at } } : { writes: [write] }
      }
      if (spec.nodeName === undefined) return scene.hasScheduler ? {} : { writes: [bind(pod)] }
      if (!answers(spec.nodeName, scene, view)) return {}
      if (isDeleting(pod)) {
        if (metadata.deletionGracePeriodSeconds === 0) return {}
        return later('stop', STOP_MS, remove(Pod, pod, { gracePeriodSeconds: 0 }))
      }
      if (scene.placed.has(metadata.uid) || pod.status.phase !== 'Pending') return {}
      // A pod that ran there proves its images, which a kubelet lists up to a minute later.
      const hasImages = scene.restarted.has(metadata.uid)
      const node = hasImages ? undefined : view.get(Node, { name: spec.nodeName })
      const lacks = needsOf(pod)
        .filter(({ kind }) => scene.isListed(kind === Secret.kind ? Secret : ConfigMap))
        .map((need) => lackOf(need, view))
      const problem =
        lacks.find(Boolean) ?? lackOfPort(pod) ?? (node && lackOfImage(pod, node, view.list(Node)))
      if (problem === undefined) return later('start', START_MS, report(pod, view.now))
      if (conditionOf(pod.status.conditions, 'Ready')?.message === problem) return {}
      return { writes: [report(pod, view.now, problem)] }
    },
  })
}

function answers(
  name: string,
  { lost, hasScheduler }: PlanSandboxScenario,
  view: InformerCacheReader,
): boolean {
  const node = view.get(Node, { name })
  return node === undefined ? !hasScheduler : isReady(node) && !lost.has(name)
}

function report(pod: Pod, now: number, problem?: string): Write {
  const lastTransitionTime = timeText(now)
  const verdict = problem
    ? { status: 'False', reason: UNSTARTABLE, message: problem }
    : { status: 'True' }
  const conditions = [
    { type: 'PodScheduled', status: 'True', lastTransitionTime },
    { type: 'Ready', ...verdict, lastTransitionTime },
  ]
  const status = {
    phase: problem ? 'Pending' : 'Running',
    startTime: lastTransitionTime,
    conditions,
  }
  return patch(Pod, pod, { status }, { subresource: 'status' })
}

function bind({ metadata }: Pod): Write {
  const { name, uid } = metadata
  const target = { kind: 'Node', name: ANY_NODE }
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, uid }, target }
  return task(`bind ${name}`, (client) => client.post(Pod, metadata, 'binding', binding))
}

/** Gives a volume to each claim that asks a provisioner, unless it really waited for one. */
export function provisioners(
  waited: ReadonlySet<string>,
  migrated: ReadonlyMap<string, string>,
): Controller {
  return defineController({
    name: 'simulated-provisioners',
    for: PersistentVolumeClaim,
    watches: [watch(PersistentVolume), watch(StorageClass)],
    plan(claim, { get }) {
      const { namespace, name, uid, annotations = {} } = claim.metadata
      const storageClass = get(StorageClass, { name: classNameOf(claim) ?? '' })
      const isDue =
        storageClass?.volumeBindingMode !== 'WaitForFirstConsumer' || SELECTED_NODE in annotations
      const driver = isDue ? migrated.get(storageClass?.provisioner ?? '') : undefined
      const provisioner = annotations[PROVISIONER] ?? driver
      const metadata = {
        name: `pvc-${uid}`,
        annotations: { [PROVISIONED_BY]: provisioner },
      }
      const isAsked = provisioner !== undefined && claim.spec.volumeName === undefined
      if (!isAsked || !storageClass || waited.has(uid) || get(PersistentVolume, metadata)) return {}
      const spec = {
        accessModes: claim.spec.accessModes,
        volumeMode: claim.spec.volumeMode,
        capacity: claim.spec.resources.requests,
        storageClassName: storageClass.metadata.name,
        persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
        claimRef: { apiVersion: 'v1', kind: claim.kind, namespace, name, uid },
        csi: { driver: 'simulated.keelson.dev', volumeHandle: uid },
      }
      return { writes: [create(PersistentVolume, { metadata, spec })] }
    },
  })
}

/** Evicts as `kubectl drain --ignore-daemonsets --delete-emptydir-data --force` does. */
export function drainer({ drained }: PlanSandboxScenario): Controller {
  const onDrained = (view: InformerCacheReader): string[] =>
    [...drained].flatMap((node) => keysOf(view.find(PODS_BY_NODE, node)))
  return defineController({
    name: 'simulated-drain',
    for: Pod,
    concurrency: 64,
    wakesOn: () => false,
    watches: [Node, PodDisruptionBudget].map((one: Resource) =>
      watch(one, (_, __, view) => onDrained(view)),
    ),
    plan(pod) {
      if (!drained.has(pod.spec.nodeName ?? '') || !isMovable(pod) || !isActive(pod)) return {}
      return { writes: [task(`evict ${pod.metadata.name}`, (client) => evictPod(client, pod))] }
    },
  })
}
