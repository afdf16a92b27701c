import { errorText } from '../../base/index.ts'
import { Pod } from '../api/generated/core.ts'
import { isDeleting, keyOf } from '../api/objects/resource.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { viewOf, type InformerCacheReader } from '../client/cache/view.ts'
import { normal, warning, type EventRecorder } from '../client/event-recorder.ts'
import { hasStatus, isOutcomeUnknown } from '../client/kube-client.ts'
import { isTransientError } from '../client/runner/reconcile-write-executor.ts'
import type { SchedulingAttempt } from './core/attempt.ts'
import { decide, type UnschedulableResult } from './core/decide.ts'
import { deviceChoice } from './core/devices/device-rules.ts'
import { volumeChoices } from './core/volume-rules.ts'
import { DeviceAllocationWriter } from './device-allocation-writer.ts'
import { fence } from './fence.ts'
import { bind, evict, writeVerdict } from './pod-writes.ts'
import { SchedulingQueue, type PendingPodCounts, type DequeuedPod } from './scheduling-queue.ts'
import { SchedulerCacheUpdater } from './scheduler-cache-updater.ts'
import { VolumeBindingWriter } from './volume-binding-writer.ts'

/** Counts of attempts by kube-scheduler's results. They outlast a term. */
export type SchedulingAttemptCounts = Record<'scheduled' | 'unschedulable' | 'error', number>

/** Carries out decisions for one term of leadership, which ends with the signal. */
export class SchedulerLeaderTerm {
  readonly #deps: KubeComponentDeps
  readonly #schedulerName: string
  readonly #events: EventRecorder
  readonly #attempts: SchedulingAttemptCounts
  readonly #view: InformerCacheReader
  readonly #queue: SchedulingQueue
  readonly #tracker: SchedulerCacheUpdater
  readonly #volumes: VolumeBindingWriter
  readonly #devices: DeviceAllocationWriter

  constructor(
    deps: KubeComponentDeps,
    schedulerName: string,
    events: EventRecorder,
    attempts: SchedulingAttemptCounts,
  ) {
    this.#deps = deps
    this.#schedulerName = schedulerName
    this.#events = events
    this.#attempts = attempts
    this.#view = viewOf((resource) => deps.informers.of(resource).cache)
    this.#queue = new SchedulingQueue(deps, (ticket) => this.#handle(ticket))
    this.#volumes = new VolumeBindingWriter(deps)
    this.#devices = new DeviceAllocationWriter(deps)
    this.#tracker = new SchedulerCacheUpdater(this.#queue, schedulerName, (pod, nodeName) => {
      const message = `Successfully assigned ${keyOf(pod.metadata)} to ${nodeName}`
      events.record(pod, normal('Scheduled', message))
    })
  }

  /** The informers must have synced. */
  async start(): Promise<void> {
    this.#tracker.follow(this.#deps.informers, this.#deps.signal)
    await Promise.all([
      fence(this.#deps, this.#tracker.cluster, this.#queue.pods()),
      this.#devices.fence(),
    ])
    this.#queue.start()
  }

  /** Undefined once the term has ended. */
  pending(): PendingPodCounts | undefined {
    return this.#deps.signal.aborted ? undefined : this.#queue.pending()
  }

  async #handle(ticket: DequeuedPod): Promise<boolean> {
    let writes: Promise<void>
    try {
      writes = this.#schedule(ticket)
    } catch (error) {
      this.#attempts.error++
      await this.#report(ticket, error)
      return false
    }
    try {
      await writes
      return true
    } catch (error) {
      this.#attempts.error++
      if (!isTransientError(error) && !this.#deps.signal.aborted) await this.#report(ticket, error)
      return false
    }
  }

  /** Decides and takes the room at once, so that the next pod sees it. Only the writes wait. */
  #schedule({ pod, waitFor }: DequeuedPod): Promise<void> {
    const { cluster, unsettled } = this.#tracker
    const { uid } = pod.metadata
    const placement = cluster.placementOf(uid)
    if (placement !== undefined && unsettled.has(uid)) return this.#bind(pod, placement)
    const expectedNode = cluster.nominationOf(uid)
    // A pod that waits for its volumes must not be in its own way.
    if (placement !== undefined) cluster.nominate(pod, placement)
    const attempt = this.#attemptFor(pod, expectedNode)
    const decision = decide(attempt, this.#deps.random)
    if ('message' in decision) {
      this.#tracker.nominate(pod, decision.nominatedNode)
      waitFor(['nodes', ...decision.waitsFor])
      return this.#refuse(pod, decision)
    }
    const choices = volumeChoices(attempt, decision)
    const devices = deviceChoice(attempt, decision)
    this.#tracker.place(pod, decision.name)
    if (choices.length === 0 && devices === undefined) return this.#bind(pod, decision.name)
    waitFor(['nodes', 'storage', 'devices'])
    const writes = [
      this.#volumes.write(choices, decision.name),
      devices && this.#devices.write(pod, devices),
    ]
    return this.#awaitClaims(pod, writes, devices !== undefined)
  }

  /** The pod keeps its room while it waits. The attempt that finds its claims bound binds it. */
  async #awaitClaims(
    pod: Pod,
    writes: readonly (Promise<void> | undefined)[],
    hasDevices: boolean,
  ): Promise<void> {
    const outcomes = await Promise.allSettled(writes.filter((one) => one !== undefined))
    // Other pods may wait for a claim that was being allocated, or for devices that it did not get.
    if (hasDevices) this.#queue.wake('devices')
    const failure = outcomes.find((one) => one.status === 'rejected')
    if (failure === undefined) return
    const isCurrent = this.#view.get(Pod, pod.metadata) === pod
    if (isCurrent) this.#tracker.nominate(pod, pod.status.nominatedNodeName)
    this.#queue.wake('storage')
    throw failure.reason
  }

  #attemptFor(pod: Pod, expectedNode: string | undefined): SchedulingAttempt {
    const { cluster } = this.#tracker
    return {
      info: cluster.describe(pod),
      nodes: cluster.nodes(),
      cluster,
      expectedNode,
      reservations: this.#volumes.reservations,
      allocating: this.#devices.allocating,
      view: this.#view,
    }
  }

  async #bind(pod: Pod, nodeName: string): Promise<void> {
    const { unsettled } = this.#tracker
    const { uid } = pod.metadata
    const isRepeat = unsettled.has(uid)
    unsettled.add(uid)
    try {
      await bind(this.#deps, pod, nodeName)
      this.#attempts.scheduled++
    } catch (error) {
      // After a conflict the cache is behind, and the pod may well be on this node.
      const isRefused = !isRepeat && !isOutcomeUnknown(error) && !hasStatus(error, 404, 409)
      if (isRefused && unsettled.delete(uid))
        this.#tracker.nominate(pod, pod.status.nominatedNodeName)
      throw error
    }
  }

  /** The nomination is stored first, so that no pod dies for one that is gone or bound. */
  async #refuse(
    pod: Pod,
    { message, nominatedNode, victims, stranded }: UnschedulableResult,
  ): Promise<void> {
    if (stranded !== undefined) await this.#devices.deallocate(stranded)
    const verdict = { reason: 'Unschedulable', message, nominatedNode } as const
    const isNew = await writeVerdict(this.#deps, pod, verdict)
    this.#attempts.unschedulable++
    if (isNew) this.#events.record(pod, warning('FailedScheduling', message))
    if (nominatedNode === undefined || victims.length === 0) return
    // The pods of lower priority that wait for this node may have lost their room.
    for (const { uid, priority } of this.#tracker.cluster.nominatedTo(nominatedNode)) {
      if (priority < (pod.spec.priority ?? 0)) this.#queue.retry(uid)
    }
    const notice = normal(
      'Preempted',
      `Preempted by pod ${pod.metadata.uid} on node ${nominatedNode}`,
    )
    const evictions = victims.map(async ({ pod: victim }) => {
      if (isDeleting(victim)) return
      await evict(this.#deps, victim, this.#schedulerName)
      this.#events.record(victim, notice)
    })
    await Promise.all(evictions)
  }

  async #report({ pod, failures }: DequeuedPod, error: unknown): Promise<void> {
    const message = errorText(error)
    const fields = { pod: keyOf(pod.metadata), error: message }
    const level = failures === 0 ? 'warn' : 'debug'
    this.#deps.log[level]('cannot schedule a pod; retrying with back-off', fields)
    this.#events.record(pod, warning('FailedScheduling', message))
    const nominatedNode = pod.status.nominatedNodeName
    const verdict = { reason: 'SchedulerError', message, nominatedNode } as const
    // The retry reports the error again if this write fails too.
    await writeVerdict(this.#deps, pod, verdict).catch(() => undefined)
  }
}
