import type { Clock } from '../../../../base/index.ts'
import { HorizontalPodAutoscaler } from '../../../api/generated/autoscaling.ts'
import { Namespace, Node, PersistentVolume, Pod, Service } from '../../../api/generated/core.ts'
import { NetworkPolicy } from '../../../api/generated/networking.ts'
import { objectsOf, textIn } from '../../../api/json.ts'
import { keyOf, type KubeObject, type Resource } from '../../../api/objects/resource.ts'
import type { ApiRefusal } from '../../../client/api-client.ts'
import type { SharedInformers } from '../../../client/cache/informers.ts'
import type { ClusterObjectInventory } from '../../../controllers/cluster/cluster-object-inventory.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isTransientError } from '../../../client/runner/reconcile-write-executor.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { checkPodCount } from '../limits.ts'
import { refText } from '../model/index.ts'
import {
  refOf,
  workloadOf,
  type SettledPlanSandboxState,
  type PlanSandboxPodWrite,
  type PlanSandboxRefusedWrite,
} from '../report/course.ts'

/** Longer than the 5 minutes for which pods tolerate a lost node, and than any back-off. */
const QUIET_MS = 7 * 60_000
/** Controllers repeat a refused write at least once in this time. */
const RETRY_MS = 3 * 60_000
const SETTLE_MS_MAX = 48 * 3_600_000
/** How many more pods a workload may make and lose than it has ever had at one time. */
const CHURN_MAX = 30
const WRITES_MAX = 100_000
/** A plan reads more than the metadata of these. */
const WHOLE: readonly Resource[] = [
  Pod,
  Node,
  Namespace,
  Service,
  PersistentVolume,
  NetworkPolicy,
  HorizontalPodAutoscaler,
]

interface PlanSandboxObjectCounts {
  live: number
  peak: number
  lost: number
}

/** Follows all objects of a sandbox, and tells when it has settled or is in a loop. */
export class PlanSandboxRecorder {
  /** The last version of each object that ever existed, by UID. */
  readonly everything: Map<string, KubeObject> = new Map()
  /** Since the last `restart`. */
  podChanges: PlanSandboxPodWrite[] = []
  loop: string | undefined
  readonly #clock: Clock
  readonly #objects = new Map<string, KubeObject>()
  readonly #refusals = new Map<string, PlanSandboxRefusedWrite & { readonly at: number }>()
  readonly #churn = new Map<string, PlanSandboxObjectCounts>()
  readonly #writes = new Map<string, number>()
  readonly #newPods = new Set<string>()
  #startedAt = 0
  #changedAt = 0
  /** The longest time for which an object may wait without a write. */
  #waitMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves when all objects are known. The inventory shares the informers that run before it. */
  async follow(informers: SharedInformers, start: () => ClusterObjectInventory): Promise<void> {
    for (const resource of WHOLE) informers.of(resource)
    await new Promise<void>((onSynced) => {
      start().listen({ onSynced, onChange: (...change) => this.#onChange(...change) })
    })
    this.restart()
  }

  /** Forgets what has happened so far. */
  restart(): void {
    this.podChanges = []
    this.loop = undefined
    for (const kept of [this.#churn, this.#writes, this.#newPods, this.#refusals]) kept.clear()
    this.#startedAt = this.#changedAt = this.#clock.now()
  }

  /** Whether nothing more will happen, or the same again and again. Throws at too many pods. */
  isOver(): boolean {
    checkPodCount(this.#newPods.size)
    return this.loop !== undefined || this.#clock.now() - this.#changedAt > QUIET_MS + this.#waitMs
  }

  moment(): SettledPlanSandboxState {
    const since = Math.max(this.#changedAt, this.#clock.now() - RETRY_MS)
    const refusals = [...this.#refusals.values()].filter(({ at }) => at >= since)
    return { objects: new Map(this.#objects), refusals }
  }

  /** Notes that the API server has refused to create an object, or to evict a pod. */
  refused(body: JsonObject, error: ApiRefusal): void {
    const object = body as unknown as KubeObject
    const isEviction = object.kind === 'Eviction'
    if (isEviction ? [404, 409].includes(error.status) : isTransientError(error)) return
    const { uid } = isEviction
      ? (body as unknown as EvictionRequestBody).deleteOptions.preconditions
      : (controllerOf(object) ?? {})
    // Only the cause names the budget.
    const cause = objectsOf(error.details['causes']).find(
      ({ reason }) => reason === 'DisruptionBudget',
    )
    const message = cause === undefined ? error.message : textIn(cause, 'message')
    if (uid !== undefined)
      this.#refusals.set(uid, { uid, isEviction, message, at: this.#clock.now() })
  }

  #onChange(
    resource: Resource,
    given: KubeObject | undefined,
    before: KubeObject | undefined,
  ): void {
    // A watch of metadata does not name the kind.
    const { apiVersion, kind } = resource
    const now = given && (given.kind === kind ? given : { ...given, apiVersion, kind })
    this.#changedAt = this.#clock.now()
    if (before !== undefined) this.#objects.delete(before.metadata.uid)
    if (now !== undefined) {
      this.#objects.set(now.metadata.uid, now)
      this.everything.set(now.metadata.uid, now)
      this.#waitMs = Math.max(this.#waitMs, waitOf(now))
      this.#count(now)
    }
    if (resource.kind !== Pod.kind || apiVersion !== Pod.apiVersion) return
    const change = { now, before } as PlanSandboxPodWrite
    this.podChanges.push(change)
    this.#countPods(change)
  }

  #count(object: KubeObject): void {
    const key = `${object.kind} ${keyOf(object.metadata)}`
    const writes = (this.#writes.get(key) ?? 0) + 1
    this.#writes.set(key, writes)
    if (writes > WRITES_MAX || this.#changedAt - this.#startedAt > SETTLE_MS_MAX) {
      this.loop ??= `${refText(refOf(object))} is written again and again`
    }
  }

  #countPods({ now, before }: PlanSandboxPodWrite): void {
    const pod = now ?? before
    if (pod === undefined || (now !== undefined && before !== undefined)) return
    if (now !== undefined) this.#newPods.add(pod.metadata.uid)
    else if (!this.#newPods.delete(pod.metadata.uid)) return
    const workload = refText(workloadOf(pod, this.everything))
    const churn = this.#churn.getOrInsertComputed(workload, () => ({ live: 0, peak: 0, lost: 0 }))
    churn.live += now === undefined ? -1 : 1
    churn.peak = Math.max(churn.peak, churn.live)
    if (now !== undefined || ++churn.lost <= churn.peak + CHURN_MAX) return
    const cause = pod.status.conditions?.find(({ type }) => type === 'DisruptionTarget')?.message
    const node = pod.spec.nodeName === undefined ? '' : ` on ${pod.spec.nodeName}`
    const why = cause === undefined ? '' : ` (${cause})`
    this.loop ??= `${workload} creates a pod${node}, the pod is deleted${why}, and so on`
  }
}

interface EvictionRequestBody {
  readonly deleteOptions: { readonly preconditions: { readonly uid: string } }
}

/** `minReadySeconds`, or the longest toleration of a pod, but at most an hour. */
function waitOf(object: KubeObject): number {
  const { spec } = object as { readonly spec?: Partial<Pod['spec']> & { minReadySeconds?: number } }
  const tolerated = spec?.tolerations?.map(({ tolerationSeconds }) => tolerationSeconds ?? 0) ?? []
  const seconds = Math.max(spec?.minReadySeconds ?? 0, ...tolerated)
  return Math.min(seconds > 300 ? seconds : 0, 3600) * 1000
}
