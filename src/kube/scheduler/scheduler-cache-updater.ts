import {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../api/generated/core.ts'
import { CSIDriver, CSINode, StorageClass } from '../api/generated/storage.ts'
import { isTerminal } from '../api/objects/pods.ts'
import { isDeleting } from '../api/objects/resource.ts'
import { isSame } from '../api/objects/same.ts'
import { hasSameLabels } from '../api/objects/selectors.ts'
import {
  DEVICE_CLASSES,
  RESOURCE_CLAIMS,
  RESOURCE_SLICES,
  TAINT_RULES,
} from '../client/cache/devices.ts'
import type { SharedInformers } from '../client/cache/informers.ts'
import { SchedulerCache } from './core/scheduler-cache.ts'
import type { SchedulingQueue } from './scheduling-queue.ts'

/** Told when the cache shows a binding of this scheduler, whether or not its response came. */
type OnScheduled = (pod: Pod, nodeName: string) => void

/** Keeps the picture of the cluster current, and wakes the pods that a change may help. */
export class SchedulerCacheUpdater {
  readonly cluster: SchedulerCache = new SchedulerCache()
  /**
   * The uids of pods whose binding was sent and may be stored. Such a pod keeps its room until the
   * cache shows a later version. A binding names the version, so it cannot be stored after that.
   */
  readonly unsettled: Set<string> = new Set()
  readonly #queue: SchedulingQueue
  readonly #schedulerName: string
  readonly #onScheduled: OnScheduled

  constructor(queue: SchedulingQueue, schedulerName: string, onScheduled: OnScheduled) {
    this.#onScheduled = onScheduled
    this.#queue = queue
    this.#schedulerName = schedulerName
  }

  /** Follows the informers until the signal aborts. */
  follow(informers: SharedInformers, signal: AbortSignal): void {
    const onStorage = (): void => this.#queue.wake('storage')
    const onDevices = (): void => this.#queue.wake('devices')
    const subscriptions = [
      informers.of(RESOURCE_CLAIMS).subscribe(onDevices),
      informers.of(RESOURCE_SLICES).subscribe(onDevices),
      informers.of(TAINT_RULES).subscribe(onDevices),
      // A class may provide a resource that nodes lack, and every pod waits for nodes.
      informers.of(DEVICE_CLASSES).subscribe(() => this.#queue.wake('nodes')),
      informers.of(Node).subscribe((now, before) => this.#onNode(now, before)),
      informers.of(Pod).subscribe((now, before) => this.#onPod(now, before)),
      informers.of(Namespace).subscribe((now, before) => {
        if (now && !hasSameLabels(now, before)) this.#queue.wake('neighbours')
      }),
      informers.of(PersistentVolumeClaim).subscribe(onStorage),
      informers.of(PersistentVolume).subscribe(onStorage),
      informers.of(StorageClass).subscribe(onStorage),
      informers.of(CSIDriver).subscribe(onStorage),
      informers.of(CSINode).subscribe(() => this.#queue.wake('nodes')),
    ]
    signal.addEventListener('abort', () => subscriptions.forEach((unsubscribe) => unsubscribe()))
  }

  /** Lets a pod take room on a node. */
  place(pod: Pod, nodeName: string): void {
    const isNew = this.cluster.placementOf(pod.metadata.uid) !== nodeName
    this.#move(pod, nodeName, () => this.cluster.place(pod, nodeName))
    if (isNew) this.#queue.wake('neighbours')
  }

  /** Keeps room for a pod on a node, or on none. That ends a placement. */
  nominate(pod: Pod, nodeName: string | undefined): void {
    this.#move(pod, nodeName, () => {
      if (nodeName === undefined) this.cluster.release(pod.metadata.uid)
      else this.cluster.nominate(pod, nodeName)
    })
  }

  #move({ metadata: { uid } }: Pod, to: string | undefined, move: () => void): void {
    const from = this.cluster.placementOf(uid) ?? this.cluster.nominationOf(uid)
    move()
    if (from === undefined || from === to) return
    this.#queue.wake('room')
    this.#queue.wake('neighbours')
  }

  #onNode(now: Node | undefined, before: Node | undefined): void {
    if (now !== undefined) this.cluster.setNode(now)
    else if (before !== undefined) this.cluster.removeNode(before.metadata.name)
    const isUnchanged =
      now !== undefined &&
      before !== undefined &&
      hasSameLabels(now, before) &&
      isSame(now.spec, before.spec) &&
      isSame(now.status.allocatable, before.status.allocatable)
    if (!isUnchanged) this.#queue.wake('nodes')
  }

  #onPod(now: Pod | undefined, before: Pod | undefined): void {
    if (before !== undefined) {
      const { uid } = before.metadata
      const sentTo = this.unsettled.delete(uid) ? this.cluster.placementOf(uid) : undefined
      if (now?.metadata.uid !== uid) this.#forget(before)
      else if (sentTo !== undefined && now.spec.nodeName === sentTo) this.#onScheduled(now, sentTo)
    }
    if (now === undefined) return
    const { nodeName } = now.spec
    if (isTerminal(now) || (nodeName === undefined && isDeleting(now))) this.#forget(now)
    else if (nodeName === undefined) this.#onPending(now, before)
    else this.#onBound(now, before, nodeName)
  }

  #onPending(now: Pod, before: Pod | undefined): void {
    const { metadata, spec, status } = now
    if (spec.schedulerName === this.#schedulerName && !spec.schedulingGates?.length) {
      this.#queue.set(now)
      const wasPlaced = this.cluster.placementOf(metadata.uid) !== undefined
      const isEdited =
        !hasSameLabels(now, before) ||
        !isSame(spec, before?.spec) ||
        !isSame(status.resourceClaimStatuses, before?.status.resourceClaimStatuses)
      if (wasPlaced || isEdited) this.#queue.retry(metadata.uid)
    }
    this.nominate(now, status.nominatedNodeName)
  }

  #onBound(now: Pod, before: Pod | undefined, nodeName: string): void {
    const oldRequests = before && this.cluster.describe(before).requests
    this.#queue.delete(now.metadata.uid)
    this.place(now, nodeName)
    if (before === undefined) return
    if (this.cluster.describe(now).requests !== oldRequests) this.#queue.wake('room')
    if (!hasSameLabels(now, before) || isDeleting(now) !== isDeleting(before)) {
      this.#queue.wake('neighbours')
    }
  }

  #forget(pod: Pod): void {
    this.#queue.delete(pod.metadata.uid)
    this.#move(pod, undefined, () => this.cluster.forget(pod.metadata.uid))
  }
}
