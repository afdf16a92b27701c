// Causes that lie in a workload's shape or past, and not in the pod that fails.
import { isDeepStrictEqual } from 'node:util'
import { Deployment, ReplicaSet, StatefulSet } from '../../../api/generated/apps.ts'
import { PersistentVolumeClaim, Pod } from '../../../api/generated/core.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isActive, isReady } from '../../../api/objects/pods.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, IN_PROGRESS, nameOf, someOf, worstOf, type TracedFinding } from '../finding.ts'
import { fieldsOf } from '../fields.ts'
import { templateOf } from '../fixes/claims.ts'
import { showsSymptom } from '../inside/log-rules.ts'
import { excerpt, keyLine, statementsOf } from '../key-line.ts'
import { originOf, replicasOf, type PodOwningWorkload } from '../objects/origin.ts'
import { podFinding } from '../objects/pod.ts'
import { ownedBy } from '../objects/workloads.ts'

interface PodFailureDiagnosisContext {
  readonly finding: TracedFinding
  readonly pod: Pod
  readonly origin: PodOwningWorkload
  /** The ready pods of the same Deployment. */
  readonly working: readonly Pod[]
  readonly evidence: DiagnosisClusterView
}

/** These codes tell a symptom, and no setting that explains it. */
const UNEXPLAINED = ['Crashes', 'ProbeFails', 'NotListening']

const REVISION = 'deployment.kubernetes.io/revision'
/** An init container may run a server for this long to prepare its data. */
const INIT_SERVER_MS = 30_000

/** Replaces or completes the finding about a pod by what its workload tells. */
export function withPast(finding: TracedFinding, evidence: DiagnosisClusterView): TracedFinding {
  const { pod, chain = [], suspects, since } = finding
  if (pod === undefined) return finding
  const origin = originOf(pod, evidence)
  const sets =
    origin.object && origin.kind === Deployment.kind
      ? ownedBy(origin.object, ReplicaSet, evidence)
      : []
  const working = sets
    .flatMap((set) => ownedBy(set, Pod, evidence))
    .filter((one) => one.metadata.uid !== pod.metadata.uid && isActive(one) && isReady(one))
  const failure = {
    finding,
    pod,
    origin,
    working,
    evidence,
  }
  const deeper = worstOf(
    [sharedClaim, oldLeader, noRoomToSurge, noMajority, endlessInit, deadChild],
    (rule) => rule(failure),
  )
  if (deeper === undefined) {
    const facts = [earlierClaim(failure), revisionChange(failure, sets)]
    return { ...finding, chain: [...chain, ...facts.filter((one) => one !== undefined)] }
  }
  return { ...deeper, chain: [...chain, finding.message], look: finding.look, suspects, since }
}

function isSibling(a: Pod, b: Pod): boolean {
  return controllerOf(a)?.uid === controllerOf(b)?.uid
}

function createdAt({ metadata }: KubeObject): number {
  return Date.parse(metadata.creationTimestamp)
}

function sharedClaim({
  finding,
  pod,
  origin,
  working,
  evidence,
}: PodFailureDiagnosisContext): TracedFinding | undefined {
  const isOfVolume = ['VolumeAttachedElsewhere', 'VolumeUnusable'].includes(finding.code)
  const log = finding.lead?.log ?? []
  const lines = finding.code === IN_PROGRESS ? [keyLine(log) ?? ''] : log.slice(-20)
  if (!isOfVolume && !lines.some((line) => showsSymptom(line, 'fileLocked'))) return undefined
  return worstOf(claimNamesOf(pod), (name) => {
    const holder = working.find((one) => claimNamesOf(one).includes(name))
    if (holder === undefined) return undefined
    if (isSibling(holder, pod)) {
      const message = `All replicas of ${nameOf(origin)} use the claim ${name}, but only one pod at a time can use its files.`
      return findingOf('VolumeShared', message, { isUnproven: !isOfVolume })
    }
    const modes = evidence.get(PersistentVolumeClaim, { ...pod.metadata, name })?.spec.accessModes
    return findingOf(
      'RolloutBlocked',
      `The old pod ${holder.metadata.name} still holds the ${modes?.join(', ')} claim ${name}, which the new pod needs. A rolling update stops the old pod only after the new pod is ready.`,
      { isUnproven: !isOfVolume },
    )
  })
}

/** Some operators pass their probes only as the leader, and the leader keeps its lock for life. */
function oldLeader({
  finding,
  pod,
  working,
}: PodFailureDiagnosisContext): TracedFinding | undefined {
  const last = statementsOf(finding.lead?.log ?? []).at(-1) ?? ''
  const old = working.find((one) => !isSibling(one, pod))
  if (!old || !UNEXPLAINED.includes(finding.code) || !showsSymptom(last, 'notLeader'))
    return undefined
  return findingOf(
    'RolloutBlocked',
    `The new pod does not become ready while it waits to become the leader, and the old pod ${old.metadata.name} probably still leads. A rolling update stops the old pod only after the new pod is ready.`,
    { isUnproven: true },
  )
}

function noRoomToSurge({
  finding,
  pod,
  origin,
  working,
}: PodFailureDiagnosisContext): TracedFinding | undefined {
  const needsOf = ({ spec }: Pod): unknown => [
    spec.affinity,
    spec.containers.map(({ resources }) => resources.requests),
  ]
  const isBlocked =
    ['AntiAffinity', 'HostPortTaken', 'NoRoom'].includes(finding.code) &&
    working.length >= replicasOf(origin)
  if (
    !isBlocked ||
    !working.some((one) => !isSibling(one, pod) && isDeepStrictEqual(needsOf(one), needsOf(pod)))
  )
    return undefined
  return {
    ...finding,
    message: `The rolling update of ${nameOf(origin)} starts a new pod before it stops an old pod, and no node can run both. ${finding.message}`,
    fix: undefined,
    remedy: 'Set maxSurge to 0 and maxUnavailable to 1, so that an old pod stops first.',
  }
}

/** Deleting a StatefulSet keeps its claims, and a new installation may fail on their data. */
function earlierClaim({
  finding,
  pod,
  origin,
  evidence,
}: PodFailureDiagnosisContext): string | undefined {
  if (origin.kind !== StatefulSet.kind || !origin.object || !UNEXPLAINED.includes(finding.code))
    return undefined
  const set = origin.object as StatefulSet
  const claim = claimNamesOf(pod)
    .flatMap((name) => evidence.get(PersistentVolumeClaim, { ...pod.metadata, name }) ?? [])
    .find((one) => templateOf(set, one) >= 0 && createdAt(one) < createdAt(set))
  return (
    claim &&
    `${nameOf(claim)} is older than ${nameOf(set)}, so it may hold the data of an earlier installation`
  )
}

/** The members of a StatefulSet often become ready only when most of them run. */
function noMajority({
  finding,
  origin,
  evidence,
}: PodFailureDiagnosisContext): TracedFinding | undefined {
  if (origin.kind !== StatefulSet.kind || !origin.object || finding.code !== 'ProbeFails')
    return undefined
  const unplaced = ownedBy(origin.object, Pod, evidence).filter(({ spec }) => !spec.nodeName)
  if (2 * unplaced.length < replicasOf(origin)) return undefined
  const obstacle = worstOf(unplaced, (pod) => podFinding(pod, evidence))
  if (obstacle === undefined || obstacle.code === IN_PROGRESS) return undefined
  const message = `${unplaced.length} of the ${replicasOf(origin)} pods of ${nameOf(origin)} have no node, so the others may lack a quorum. ${obstacle.message}`
  return { ...obstacle, message, isUnproven: true }
}

/** Whether the finding is about an init container that has been running for a while. */
function isLateInit({
  finding: { code, lead },
  pod,
  evidence,
}: PodFailureDiagnosisContext): boolean {
  const status = pod.status.initContainerStatuses?.find(({ name }) => name === lead?.container.name)
  const age = evidence.now - Date.parse(status?.state.running?.startedAt ?? '')
  return code === IN_PROGRESS && age > INIT_SERVER_MS
}

function deadChild(failure: PodFailureDiagnosisContext): TracedFinding | undefined {
  const {
    finding: { lead },
  } = failure
  const line = lead?.log.findLast((one) => showsSymptom(one, 'childDied'))
  if (!lead || !line || !isLateInit(failure)) return undefined
  // A script that has gone on working, such as a restore, does not wait for that process.
  const last = statementsOf(lead.log.slice(lead.log.lastIndexOf(line) + 1)).at(-1)
  if (last !== undefined && !showsSymptom(last, 'waiting', 'connectFailed')) return undefined
  return findingOf(
    'Crashes',
    `A process of the init container ${lead.container.name} has died, and its script probably still waits for that process: ${excerpt(line)}`,
  )
}

function endlessInit(failure: PodFailureDiagnosisContext): TracedFinding | undefined {
  const {
    finding: { lead },
    pod,
    evidence,
  } = failure
  if (!lead || !isLateInit(failure) || pod.spec.initContainers?.some((one) => one.restartPolicy))
    return undefined
  const { name, command, args } = lead.container
  const isEndless = /tail -[fF]|sleep infinity|while true(?!.*(break|exit))/s.test(
    [command, args].flat().join(' '),
  )
  if (!isEndless && !evidence.observe(pod)?.listeners?.length) return undefined
  const message = `The init container ${name} runs a server or an endless command, but the other containers start only after it exits.`
  return findingOf('HelperKeepsRunning', message, { isUnproven: true })
}

/** What differs from the previous revision of a Deployment. */
function revisionChange(
  { finding, pod }: PodFailureDiagnosisContext,
  sets: readonly ReplicaSet[],
): string | undefined {
  const revisionOf = ({ metadata }: ReplicaSet): number => Number(metadata.annotations?.[REVISION])
  const [current, ...older] = sets.toSorted((a, b) => revisionOf(b) - revisionOf(a))
  const working = older.find(({ status }) => status.readyReplicas)
  const previous = working ?? older[0]
  if (
    !previous ||
    !current ||
    current.metadata.uid !== controllerOf(pod)?.uid ||
    finding.code === IN_PROGRESS
  )
    return undefined
  const changes = differences(previous, current)
  // A revision whose other pods work is not the cause.
  if (changes.length === 0 || (current.status.readyReplicas ?? 0) > Number(isReady(pod)))
    return undefined
  const revision = revisionOf(previous)
  return `the pod template differs from revision ${revision}${working ? ', which still has ready pods,' : ''} in ${someOf(changes)}`
}

/** Names the fields that differ. Variables may hold passwords, so only an image shows its value. */
function differences(before: ReplicaSet, after: ReplicaSet): readonly string[] {
  const onlyIn = (a: ReplicaSet, b: ReplicaSet): readonly string[] => {
    const known = new Map(fieldsOf(b.spec.template.spec).map(({ path, value }) => [path, value]))
    return fieldsOf(a.spec.template.spec)
      .filter(({ path, value }) => known.get(path) !== value)
      .map(({ path, value, parent }) => {
        if (path.endsWith('/image'))
          return `the image (was ${excerpt((a === before ? value : known.get(path)) ?? 'not set')})`
        if (/\/env\/\d+\/\w+$/.test(path)) return `the variable ${parent['name'] as string}`
        return path.replace(/^\/containers\/\d+/, '').split('/')[1] ?? ''
      })
  }
  return [...new Set([...onlyIn(before, after), ...onlyIn(after, before)])]
}
