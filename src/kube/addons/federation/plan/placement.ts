import { isDeleting } from '../../../api/objects/resource.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import type {
  MemberCluster,
  Placement,
  FederationPlacementSpec,
  PlacementStatus,
} from '../resources.ts'
import { accept, chosenClusters, type ChosenMemberCluster } from './accept.ts'
import { blocked, changesFor, removal, whyClosed, type MemberClusterWrites } from './changes.ts'
import { copyOf, type FederatedObjectCopy } from './copies.ts'
import { divide } from './divide.ts'
import {
  contactSince,
  sharesOf,
  clusterFailoverState,
  type ClusterFailoverState,
} from './failover.ts'
import type { MemberClusterHealth, ObservedFederatedCopies } from './observation.ts'
import { isSettled, type FederatedClusterShare } from './part.ts'
import { eventsOf, statusOf } from './status.ts'
import { PlacementError, templatesFor, type FederatedObjectTemplate } from './templates.ts'

/** A refusal whose text varies changes the status, which wakes the Placement at once. */
const REFUSED_MS = 1000

/** All that the plan for one Placement depends on. */
export interface FederationReconcileInput {
  /** The hub's id. */
  readonly hub: string
  readonly clusters: readonly MemberCluster[]
  /** What a cluster has of this Placement. */
  readonly observe: (cluster: string) => ObservedFederatedCopies
  readonly now: number
}

/** What shall be done for one Placement. */
export interface FederationReconcilePlan {
  /** By the name of the cluster. */
  readonly changes: ReadonlyMap<string, MemberClusterWrites>
  readonly status?: PlacementStatus
  readonly events?: readonly KubeEventDraft[]
  readonly wakeAt?: number
  readonly minIntervalMs?: number
}

interface FederationTargetCluster extends ChosenMemberCluster {
  readonly seen: ObservedFederatedCopies
  readonly health: MemberClusterHealth
  readonly templates: readonly FederatedObjectTemplate[]
  /** Why the spec in force does not fit this cluster, which has joined or changed since. */
  readonly misfit?: string
}

/** Decides what each member shall hold of a Placement, and sums up what they hold. */
export function planPlacement(
  placement: Placement,
  situation: FederationReconcileInput,
): FederationReconcilePlan {
  const { clusters, observe, now } = situation
  const verdict = accept(placement, clusters)
  const { spec } = verdict
  const targets = spec === undefined ? [] : targetsOf(placement, spec, situation)
  // After a start of the hub, a cluster that has not answered yet must not count as lost.
  if (targets.some(({ health }) => health.state === 'Connecting')) return { changes: new Map() }
  const parts = spec === undefined ? [] : partsOf(placement, spec, targets, situation)
  const others = contactSince(targets) === Infinity ? [] : clusters
  const changes = new Map([
    ...planRemoval({ clusters: others, observe }).changes,
    ...parts.flatMap(({ name, changes }) => (changes ? [[name, changes] as const] : [])),
  ])
  const status = statusOf(placement, verdict, parts, now)
  const wakeAt = Math.min(...parts.map(({ until = Infinity }) => until))
  const minIntervalMs = parts.some(({ seen }) => seen.refusal !== undefined) ? REFUSED_MS : 0
  return { changes, status, events: eventsOf(placement.status, status), wakeAt, minIntervalMs }
}

/** Deletes the copies of a Placement from those of the clusters that the hub reaches. */
export function planRemoval({
  clusters,
  observe,
}: Pick<FederationReconcileInput, 'clusters' | 'observe'>): FederationReconcilePlan {
  const changes = new Map<string, MemberClusterWrites>()
  // The copies in a cluster that is leaving are deleted or kept together.
  for (const { metadata } of clusters.filter((cluster) => !isDeleting(cluster))) {
    const { health, copies } = observe(metadata.name)
    if (health.state === 'Up') changes.set(metadata.name, removal(copies))
  }
  return { changes }
}

function targetsOf(
  { metadata }: Placement,
  spec: FederationPlacementSpec,
  situation: FederationReconcileInput,
): FederationTargetCluster[] {
  return chosenClusters(spec, situation.clusters).map((chosen) => {
    const seen = situation.observe(chosen.name)
    const target = { ...chosen, seen, health: seen.health }
    try {
      return { ...target, templates: templatesFor(spec, metadata.namespace, chosen.cluster) }
    } catch (error) {
      if (!(error instanceof PlacementError)) throw error
      return { ...target, weight: 0, templates: [], misfit: error.message }
    }
  })
}

function partsOf(
  { metadata, status }: Placement,
  { failoverSeconds }: FederationPlacementSpec,
  targets: readonly FederationTargetCluster[],
  { hub, now }: FederationReconcileInput,
): readonly (FederatedClusterShare & ClusterFailoverState)[] {
  const copiesIn = (
    { name, templates }: FederationTargetCluster,
    shares: (replicas: number) => ReadonlyMap<string, number>,
  ): readonly FederatedObjectCopy[] =>
    templates.map((template) => {
      const { replicas } = template
      const share = replicas === undefined ? undefined : (shares(replicas).get(name) ?? 0)
      return copyOf(template, { hub, cluster: name }, metadata, share)
    })
  const contactAt = contactSince(targets)
  const reached = targets.filter(({ health }) => health.state === 'Up')
  // A cluster that is added later takes over its replicas as one that returns does.
  const newcomer = status?.clusters?.length ? 'Returning' : undefined
  const targetsWithState = targets.map((target) => {
    const before = status?.clusters?.find(({ name }) => name === target.name)?.state ?? newcomer
    const isReady =
      before !== 'Placed' &&
      isSettled(
        copiesIn(target, (replicas) => divide(replicas, reached)),
        target.seen,
      )
    const isRefusing = (target.seen.refusal ?? whyClosed(target.seen, hub)) !== undefined
    const candidate = { ...target, before, isReady, isRefusing }
    return { ...target, ...clusterFailoverState(candidate, contactAt, failoverSeconds * 1000, now) }
  })
  return targetsWithState.map((target) => {
    const { seen, health, misfit } = target
    const copies = copiesIn(target, (replicas) => sharesOf(replicas, targetsWithState))
    if (health.state !== 'Up' || contactAt === Infinity)
      return { ...target, copies, changes: undefined }
    const changes = misfit === undefined ? changesFor(copies, seen, hub) : blocked(misfit)
    return { ...target, copies, changes }
  })
}
