import { Deployment, ReplicaSet } from '../../../kube/api/generated/apps.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { scaledCount } from '../../../kube/api/objects/int-or-percent.ts'
import { isActive, isTerminal } from '../../../kube/api/objects/pods.ts'
import { sumOf, versionsInUse, type KubeInvariantCheck } from './check.ts'
import {
  exists,
  type KubeObjectHistory,
  type ObjectLifetime,
  type ObjectTransition,
} from './kube-object-history.ts'

const DESIRED = 'deployment.kubernetes.io/desired-replicas'

/** A ReplicaSet creates a pod only while it has fewer active ones than it may be asked for. */
export function* judgeReplicas(
  { before, now }: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const set = before === undefined && now && history.ownerOf(ReplicaSet, now)
  if (!set) return
  const pods = history.owned(Pod, set.object).filter(isActive)
  const most = Math.max(...versionsInUse(set).map(({ spec }) => spec.replicas))
  const text = `a ReplicaSet of at most ${most} replicas created active pod number ${pods.length}`
  yield { rule: 'surge', holds: pods.length <= most, text, objects: [set.object, ...pods] }
}

/** A Deployment resizes its ReplicaSets only within the bounds of its strategy. */
export function* judgeResize(
  { before, now }: ObjectTransition<ReplicaSet>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const owner = now && history.ownerOf(Deployment, now)
  if (now === undefined || owner === undefined) return
  const isRecreate = owner.object.spec.strategy.type === 'Recreate'
  const growth = now.spec.replicas - (before?.spec.replicas ?? 0)
  if (growth > 0) yield surge(owner, history)
  if (growth > 0 && isRecreate) yield recreation(owner.object, now, history)
  if (growth >= 0 || isRecreate || now.spec.replicas >= (now.status.availableReplicas ?? 0)) return
  // Scaling shares a new size among the ReplicaSets without regard to availability.
  const isScaling = before?.metadata.annotations?.[DESIRED] !== now.metadata.annotations?.[DESIRED]
  if (!isScaling && !versionsInUse(owner).some(({ spec }) => spec.paused)) {
    yield availability(owner, history)
  }
}

function surge(owner: ObjectLifetime<Deployment>, history: KubeObjectHistory): KubeInvariantCheck {
  const sets = history.owned(ReplicaSet, owner.object)
  const total = sumOf(sets, ({ spec }) => spec.replicas)
  const most = Math.max(...versionsInUse(owner).map((one) => boundsOf(one).most))
  const text = `a Deployment grew to ${total} replicas, and at most ${most} are allowed`
  return { rule: 'surge', holds: total <= most, text, objects: [owner.object, ...sets] }
}

function recreation(
  owner: Deployment,
  grown: ReplicaSet,
  history: KubeObjectHistory,
): KubeInvariantCheck {
  const others = history.owned(ReplicaSet, owner).filter((set) => set !== grown)
  const pods = others.flatMap((set) => history.owned(Pod, set)).filter((pod) => !isTerminal(pod))
  const text = 'a Deployment with the strategy Recreate started new pods before the old ones ended'
  const holds = pods.length === 0 || grown.status.replicas > 0
  return { rule: 'surge', holds, text, objects: [owner, grown, ...pods] }
}

function availability(
  owner: ObjectLifetime<Deployment>,
  history: KubeObjectHistory,
): KubeInvariantCheck {
  const sets = history.everOwned(ReplicaSet, owner.object).filter(exists)
  const left = sumOf(sets, believedAvailable)
  const least = Math.min(...versionsInUse(owner).map((one) => boundsOf(one).least))
  const text = `a Deployment scaled down to ${left} available replicas, and needs ${least}`
  const objects = [owner.object, ...sets.map(({ object }) => object)]
  return { rule: 'unavailable', holds: left >= least, text, objects }
}

/** The controller has seen its own last resize, but may have missed any loss of pods since. */
function believedAvailable({ object, versions }: ObjectLifetime<ReplicaSet>): number {
  const reported = versions
    .filter((version) => version.object.metadata.generation === object.metadata.generation)
    .map((version) => version.object.status.availableReplicas ?? 0)
  return Math.min(object.spec.replicas, Math.max(...reported))
}

function boundsOf({ spec }: Deployment): { readonly least: number; readonly most: number } {
  const { maxSurge = 0, maxUnavailable = 0 } = spec.strategy.rollingUpdate ?? {}
  const above = scaledCount(maxSurge, spec.replicas, 'up')
  const below = scaledCount(maxUnavailable, spec.replicas, 'down')
  // A rollout could not move if both rounded to zero.
  return { least: spec.replicas - (above + below === 0 ? 1 : below), most: spec.replicas + above }
}
