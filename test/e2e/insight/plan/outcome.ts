import type { ChangeImpactPlan } from '../../../../src/kube/insight/plan/index.ts'
import {
  DaemonSet,
  Deployment,
  ReplicaSet,
  StatefulSet,
} from '../../../../src/kube/api/generated/apps.ts'
import {
  ConfigMap,
  Namespace,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from '../../../../src/kube/api/generated/core.ts'
import { conditionOf, isTrue } from '../../../../src/kube/api/objects/conditions.ts'
import { isActive, isReady } from '../../../../src/kube/api/objects/pods.ts'
import {
  isDeleting,
  type KubeObject,
  type Resource,
} from '../../../../src/kube/api/objects/resource.ts'
import type { KubeComponentDeps } from '../../../../src/kube/client/cache/informers.ts'

// What a change did to a namespace, read from the real cluster without the plan's code.

const DELETABLE: readonly Resource[] = [
  Namespace,
  Deployment,
  StatefulSet,
  DaemonSet,
  Service,
  Secret,
  ConfigMap,
  PersistentVolumeClaim,
]
export const WATCHED: readonly Resource[] = [...DELETABLE, Pod, ReplicaSet]

export interface Outcome {
  readonly restarted: readonly string[]
  readonly evicted: readonly string[]
  /** Not a number, because kube-scheduler at times preempts a pod more than it needs. */
  readonly preempts: boolean
  readonly unschedulable: number
  readonly blocks: readonly string[]
  readonly deleted: readonly string[]
}

export function plannedOutcome(plan: ChangeImpactPlan, namespace: string): Outcome {
  const own = <Item extends { namespace?: string | undefined; name: string }>(
    items: readonly Item[],
  ) => items.filter((one) => (one.namespace ?? one.name) === namespace)
  const workloads = own(plan.workloads)
  return {
    restarted: sorted(workloads.filter((one) => one.restarted > 0).map((one) => one.name)),
    evicted: sorted(workloads.filter((one) => one.evicted > 0).map((one) => one.name)),
    preempts: workloads.some((one) => one.preempted > 0),
    unschedulable: own(plan.unschedulable).reduce((sum, one) => sum + one.pods, 0),
    blocks: sorted(own(plan.blocks).map(({ by, name }) => `${by} ${name}`)),
    deleted: sorted(
      own(plan.deleted)
        .filter((one) => DELETABLE.some(({ kind }) => kind === one.kind))
        .map(({ kind, name }) => `${kind} ${name}`),
    ),
  }
}

/** Follows a namespace from now on. */
export class Witness {
  /** The lowest number of ready pods of each workload. */
  readonly lowest = new Map<string, number>()
  /** The pods whose last eviction a budget refused. */
  readonly refused = new Set<Pod>()
  readonly #world: KubeComponentDeps
  readonly #namespace: string
  readonly #objects: readonly KubeObject[]
  /** The last version of each pod that ran at the start. */
  readonly #old: Map<string, Pod>

  constructor(world: KubeComponentDeps, namespace: string) {
    this.#world = world
    this.#namespace = namespace
    this.#objects = this.#deletable()
    this.#old = new Map(this.#all(Pod).map((pod) => [pod.metadata.uid, pod]))
    world.informers.of(Pod).subscribe((now, before) => {
      const pod = (now ?? before) as Pod
      if (pod.metadata.namespace !== namespace) return
      if (this.#old.has(pod.metadata.uid)) this.#old.set(pod.metadata.uid, pod)
      const ready = this.#all(Pod).filter(
        (one) => appOf(one) === appOf(pod) && isActive(one) && isReady(one),
      )
      this.lowest.set(appOf(pod), Math.min(ready.length, this.lowest.get(appOf(pod)) ?? Infinity))
    })
  }

  outcome(): Outcome {
    const active = this.#all(Pod).filter(isActive)
    const gone = [...this.#old.values()].filter(
      (old) => !active.some((pod) => pod.metadata.uid === old.metadata.uid),
    )
    const causeOf = ({ status }: Pod) => conditionOf(status.conditions, 'DisruptionTarget')?.reason
    const isReplaced = (old: Pod) =>
      active.some((pod) => appOf(pod) === appOf(old) && !this.#old.has(pod.metadata.uid))
    const remaining = new Set(this.#deletable().map(({ metadata }) => metadata.uid))
    const failing = this.#all(ReplicaSet).filter(({ status }) =>
      isTrue(status.conditions, 'ReplicaFailure'),
    )
    return {
      restarted: sorted(
        gone.filter((pod) => causeOf(pod) === undefined && isReplaced(pod)).map(appOf),
      ),
      evicted: sorted(gone.filter((pod) => /Eviction|Taint/.test(causeOf(pod) ?? '')).map(appOf)),
      preempts: gone.some((pod) => causeOf(pod) === 'PreemptionByScheduler'),
      unschedulable: active.filter((pod) => pod.spec.nodeName === undefined).length,
      blocks: sorted([
        ...[...this.refused].map((pod) => `budget ${appOf(pod)}`),
        ...failing.map((set) => `quota ${appOf(set)}`),
      ]),
      deleted: sorted(
        this.#objects
          .filter(({ metadata }) => !remaining.has(metadata.uid))
          .map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      ),
    }
  }

  #all<Type extends KubeObject>(resource: Resource<Type>): readonly Type[] {
    const all = this.#world.informers.of(resource).cache.list()
    return all.filter(({ metadata }) => (metadata.namespace ?? metadata.name) === this.#namespace)
  }

  #deletable(): readonly KubeObject[] {
    return DELETABLE.flatMap((resource) => this.#all(resource)).filter((one) => !isDeleting(one))
  }
}

function appOf({ metadata }: KubeObject): string {
  return metadata.labels?.['app'] ?? ''
}

function sorted(names: readonly string[]): string[] {
  return [...new Set(names)].toSorted()
}
