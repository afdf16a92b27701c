import type { Condition } from '../../../api/generated/meta.ts'
import { conditionOf, withCondition } from '../../../api/objects/conditions.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import type {
  PlacementClusterStatus,
  FederatedReplicaCounts,
  Placement,
  PlacementStatus,
} from '../resources.ts'
import type { AcceptedFederationSpec } from './accept.ts'
import { contactSince } from './failover.ts'
import { countsOf, isSettled, type FederatedClusterShare } from './part.ts'

type PlacementConditionFields = Pick<Condition, 'status' | 'reason' | 'message'>

/** Sums up the parts of a Placement. */
export function statusOf(
  { metadata, status }: Placement,
  verdict: AcceptedFederationSpec,
  parts: readonly FederatedClusterShare[],
  now: number,
): PlacementStatus {
  const clusters = parts.map(clusterStatusOf)
  const workloads = workloadsOf(parts)
  const observedGeneration = metadata.generation
  const accepted = acceptance(verdict)
  const ready = verdict.problem === undefined ? readiness(parts, sum(workloads)) : accepted
  const conditions = [
    { type: 'Accepted', observedGeneration, ...accepted },
    { type: 'Ready', observedGeneration, ...ready },
  ].reduce((all, next) => withCondition<Condition>(all, next, now), status?.conditions ?? [])
  const division = clusters.map(({ name, replicas }) => `${name}=${replicas}`).join()
  const acceptedSpec = verdict.spec && JSON.stringify(verdict.spec)
  return { conditions, ...sum(workloads), division, clusters, workloads, acceptedSpec }
}

/** The Events for what has changed between two statuses. */
export function eventsOf(
  before: PlacementStatus | undefined,
  after: PlacementStatus,
): KubeEventDraft[] {
  const events: KubeEventDraft[] = []
  const accepted = conditionOf(after.conditions, 'Accepted')
  const isNew = accepted?.message !== conditionOf(before?.conditions, 'Accepted')?.message
  if (accepted?.status === 'False' && isNew) events.push(warning(accepted.reason, accepted.message))
  for (const { name, state, message } of after.clusters ?? []) {
    const old = before?.clusters?.find((one) => one.name === name)
    if (state === 'Lost' && old?.state !== 'Lost') {
      events.push(warning('ClusterLost', `The cluster ${name} is lost, and gets no replicas`))
    } else if (state !== 'Lost' && old?.state === 'Lost') {
      events.push(normal('ClusterReturned', `The cluster ${name} is back, and gets its replicas`))
    }
    const isReached = state === 'Placed' || state === 'Returning'
    if (isReached && message !== undefined && message !== old?.message) {
      events.push(warning('Refused', `${name}: ${message}`))
    }
  }
  return events
}

function acceptance({ spec, problem }: AcceptedFederationSpec): PlacementConditionFields {
  if (problem === undefined)
    return { status: 'True', reason: 'Valid', message: 'The spec is valid' }
  const rest = spec === undefined ? '' : '; the last valid spec stays in force'
  return { status: 'False', reason: problem.code, message: problem.message + rest }
}

function readiness(
  parts: readonly FederatedClusterShare[],
  { replicas, readyReplicas }: FederatedReplicaCounts,
): PlacementConditionFields {
  const no = (reason: string, message: string): PlacementConditionFields => ({
    status: 'False',
    reason,
    message,
  })
  if (contactSince(parts.map(({ seen, weight }) => ({ ...seen, weight }))) === Infinity) {
    return no(
      'NoClusterReachable',
      'The hub cannot reach any cluster with a weight above 0, so it changes nothing',
    )
  }
  const present = parts.filter(({ state }) => state !== 'Lost')
  const troubled = present.find((part) => messageOf(part) !== undefined)
  if (troubled !== undefined) {
    const reason = troubled.state === 'Unreachable' ? 'ClusterUnreachable' : 'Refused'
    return no(reason, `${troubled.name}: ${messageOf(troubled)}`)
  }
  const message = `${readyReplicas} of ${replicas} replicas are ready`
  const isDone = present.every(
    ({ state, copies, seen }) => state === 'Placed' && isSettled(copies, seen),
  )
  if (!isDone) return no('Progressing', message)
  return {
    status: 'True',
    reason: present.length < parts.length ? 'FailedOver' : 'Placed',
    message,
  }
}

function clusterStatusOf(part: FederatedClusterShare): PlacementClusterStatus {
  const { name, state, weight } = part
  const counts = sum(dividedCopies(part).map(({ copy }) => countsOf(copy, part.seen)))
  return { name, state, weight, ...counts, message: messageOf(part) }
}

function messageOf({ seen, changes }: FederatedClusterShare): string | undefined {
  return seen.health.state === 'Up' ? (changes?.obstacle ?? seen.refusal) : seen.health.message
}

function workloadsOf(
  parts: readonly FederatedClusterShare[],
): NonNullable<PlacementStatus['workloads']> {
  const byName = new Map<string, FederatedReplicaCounts & { kind: string; name: string }>()
  for (const { copy, seen } of parts.flatMap(dividedCopies)) {
    const target = { kind: copy.resource.kind, name: copy.metadata.name }
    const key = `${target.kind} ${target.name}`
    const known = byName.get(key)
    byName.set(key, { ...target, ...sum([...(known ? [known] : []), countsOf(copy, seen)]) })
  }
  return [...byName.values()]
}

function dividedCopies({ copies, seen }: FederatedClusterShare): {
  copy: FederatedClusterShare['copies'][0]
  seen: FederatedClusterShare['seen']
}[] {
  return copies.filter(({ replicas }) => replicas !== undefined).map((copy) => ({ copy, seen }))
}

function sum(all: readonly FederatedReplicaCounts[]): FederatedReplicaCounts {
  const total = (field: keyof FederatedReplicaCounts): number =>
    all.reduce((count, one) => count + one[field], 0)
  return {
    replicas: total('replicas'),
    readyReplicas: total('readyReplicas'),
    updatedReplicas: total('updatedReplicas'),
  }
}
