import { isDeleting } from '../../../api/objects/resource.ts'
import type { EventDraft } from '../../../client/events.ts'
import type { MemberCluster, Placement, PlacementSpec, PlacementStatus } from '../resources.ts'
import { accept, chosenClusters, type Chosen } from './accept.ts'
import { blocked, changesFor, removal, whyClosed, type Changes } from './changes.ts'
import { copyOf, type Copy } from './copies.ts'
import { divide } from './divide.ts'
import { contactSince, sharesOf, standingOf, type Standing } from './failover.ts'
import type { Health, Observation } from './observation.ts'
import { isSettled, type Part } from './part.ts'
import { eventsOf, statusOf } from './status.ts'
import { PlacementError, templatesFor, type Template } from './templates.ts'

/** A refusal whose text varies changes the status, which wakes the Placement at once. */
const REFUSED_MS = 1000

/** All that the plan for one Placement depends on. */
export interface Situation {
  /** The hub's id. */
  readonly hub: string
  readonly clusters: readonly MemberCluster[]
  /** What a cluster has of this Placement. */
  readonly observe: (cluster: string) => Observation
  readonly now: number
}

/** What shall be done for one Placement. */
export interface PlacementPlan {
  /** By the name of the cluster. */
  readonly changes: ReadonlyMap<string, Changes>
  readonly status?: PlacementStatus
  readonly events?: readonly EventDraft[]
  readonly wakeAt?: number
  readonly minIntervalMs?: number
}

interface Target extends Chosen {
  readonly seen: Observation
  readonly health: Health
  readonly templates: readonly Template[]
  /** Why the spec in force does not fit this cluster, which has joined or changed since. */
  readonly misfit?: string
}

/** Decides what each member shall hold of a Placement, and sums up what they hold. */
export function planPlacement(placement: Placement, situation: Situation): PlacementPlan {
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
}: Pick<Situation, 'clusters' | 'observe'>): PlacementPlan {
  const changes = new Map<string, Changes>()
  // The copies in a cluster that is leaving are deleted or kept together.
  for (const { metadata } of clusters.filter((cluster) => !isDeleting(cluster))) {
    const { health, copies } = observe(metadata.name)
    if (health.state === 'Up') changes.set(metadata.name, removal(copies))
  }
  return { changes }
}

function targetsOf({ metadata }: Placement, spec: PlacementSpec, situation: Situation): Target[] {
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
  { failoverSeconds }: PlacementSpec,
  targets: readonly Target[],
  { hub, now }: Situation,
): readonly (Part & Standing)[] {
  const copiesIn = (
    { name, templates }: Target,
    shares: (replicas: number) => ReadonlyMap<string, number>,
  ): readonly Copy[] =>
    templates.map((template) => {
      const { replicas } = template
      const share = replicas === undefined ? undefined : (shares(replicas).get(name) ?? 0)
      return copyOf(template, { hub, cluster: name }, metadata, share)
    })
  const contactAt = contactSince(targets)
  const reached = targets.filter(({ health }) => health.state === 'Up')
  // A cluster that is added later takes over its replicas as one that returns does.
  const newcomer = status?.clusters?.length ? 'Returning' : undefined
  const standings = targets.map((target) => {
    const before = status?.clusters?.find(({ name }) => name === target.name)?.state ?? newcomer
    const isReady =
      before !== 'Placed' &&
      isSettled(
        copiesIn(target, (replicas) => divide(replicas, reached)),
        target.seen,
      )
    const isRefusing = (target.seen.refusal ?? whyClosed(target.seen, hub)) !== undefined
    const candidate = { ...target, before, isReady, isRefusing }
    return { ...target, ...standingOf(candidate, contactAt, failoverSeconds * 1000, now) }
  })
  return standings.map((target) => {
    const { seen, health, misfit } = target
    const copies = copiesIn(target, (replicas) => sharesOf(replicas, standings))
    if (health.state !== 'Up' || contactAt === Infinity)
      return { ...target, copies, changes: undefined }
    const changes = misfit === undefined ? changesFor(copies, seen, hub) : blocked(misfit)
    return { ...target, copies, changes }
  })
}
