import { Node, type Pod } from '../../../api/generated/core.ts'
import { conditionOf, isTrue } from '../../../api/objects/conditions.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isReady, isTerminal } from '../../../api/objects/pods.ts'
import { isDeleting, type ObjectName } from '../../../api/objects/resource.ts'
import { on } from '../commands.ts'
import { eventsOf, firstOf, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  ofNode,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { withReferenceFix } from '../fixes/references.ts'
import { errorLines, excerpt, keyLine } from '../key-line.ts'
import { containerFinding, isFlapping } from './container.ts'
import { deletionFinding } from './deletion.ts'
import { fullFinding, holdFinding, inClaims } from './local-volume.ts'
import { outageOf } from './node.ts'
import { originOf, type PodOwningWorkload } from './origin.ts'
import { schedulingFinding } from './scheduling.ts'
import { startError } from './start-errors.ts'

/** Containers that work together may end a moment apart. */
const HELPER_PATIENCE_MS = 5000

/** Why a pod is neither ready nor has succeeded. */
export function podFinding(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  // A node that is lost keeps its pods terminating, and only the claim says what to do.
  const held = isTerminal(pod) ? undefined : inClaims(pod, evidence, holdFinding)
  if (held !== undefined) return held
  if (isDeleting(pod)) return deletionFinding(pod, evidence)
  const { phase, conditions, containerStatuses = [] } = pod.status
  const flaps = containerStatuses.some((status) => isFlapping(pod, status, evidence))
  if (phase === 'Succeeded' || (isReady(pod) && !flaps)) return undefined
  const origin = originOf(pod, evidence)
  const finding: TracedFinding =
    firstOf(evidence, [
      () => rejection(pod),
      () => (pod.spec.nodeName ? undefined : schedulingFinding(pod, origin, evidence)),
      () => (phase === 'Failed' || flaps ? undefined : nodeOutage(pod, evidence)),
      () => (phase === 'Running' ? inClaims(pod, evidence, fullFinding) : undefined),
      () => containersFinding(pod, origin, evidence),
      () => setUpFinding(pod, origin, evidence),
      () => gateFinding(pod),
      () => helperFinding(pod, evidence),
    ]) ??
    findingOf(
      IN_PROGRESS,
      `The pod ${pod.metadata.name} is starting, and nothing has failed so far.`,
      { look: on(pod, 'describe') },
    )
  const since = conditionOf(conditions, 'Ready')?.lastTransitionTime
  const state = phase === 'Running' ? (flaps ? 'keeps restarting' : 'is not ready') : `is ${phase}`
  return via(
    `${nameOf(pod)} ${state}`,
    {
      ...withReferenceFix(finding, origin, evidence),
      pod,
      since: since ?? pod.metadata.creationTimestamp,
    },
    ...origin.suspects,
  )
}

/** The node has ended or refused the pod as a whole. */
function rejection(pod: Pod): TracedFinding | undefined {
  const { phase, reason, message = '' } = pod.status
  if (phase !== 'Failed' || reason === undefined) return undefined
  const cause = `The node ${pod.spec.nodeName} terminated the pod with the reason ${reason}: ${message.trim()}`
  return findingOf('PodEnded', cause, {
    subject: ofNode(pod.spec.nodeName),
    look: on(pod, 'describe'),
  })
}

/** The status of a pod on a node that is down says nothing about the present. */
function nodeOutage(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { nodeName: name } = pod.spec
  if (name === undefined) return undefined
  const node = evidence.get(Node, { name })
  if (node !== undefined) return outageOf(node)
  return findingOf('NodeMissing', `The pod's node ${name} does not exist.`)
}

function containersFinding(
  pod: Pod,
  origin: PodOwningWorkload,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status
  const statuses = [...initContainerStatuses, ...containerStatuses]
  const inits = pod.spec.initContainers ?? []
  // The sidecars of a failed pod were stopped because of the failure.
  const isOver = pod.status.phase === 'Failed'
  const containers = isOver
    ? [...inits.filter(({ restartPolicy }) => !restartPolicy), ...pod.spec.containers]
    : [...inits, ...pod.spec.containers]
  return worstOf(containers, (container) => {
    const status = statuses.find(({ name }) => name === container.name)
    return status && containerFinding({ pod, container, origin }, status, evidence)
  })
}

/** A kubelet reports a volume or a sandbox that it cannot set up only by Events. */
function setUpFinding(
  pod: Pod,
  origin: PodOwningWorkload,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const [container] = pod.spec.containers
  if (pod.status.phase !== 'Pending' || container === undefined) return undefined
  const last = eventsOf(evidence, pod).find(({ reason = '' }) => !reason.includes('Schedul'))
  if (last?.type !== 'Warning') return undefined
  const { reason = '', message = '' } = last
  const finding = startError({ pod, container, origin }, reason, message, evidence)
  return via(`its node reports ${reason}`, finding)
}

function gateFinding(pod: Pod): TracedFinding | undefined {
  const { conditions } = pod.status
  const gate = pod.spec.readinessGates?.find((one) => !isTrue(conditions, one.conditionType))
  if (gate === undefined || !isTrue(conditions, 'ContainersReady')) return undefined
  return findingOf(
    'ReadinessGateClosed',
    `No controller has set the pod's readiness gate ${gate.conditionType} to True.`,
    { look: on(pod, 'describe') },
  )
}

/** A pod ends only with all its containers, so a helper keeps a Job from completing. */
function helperFinding(pod: Pod, { now }: DiagnosisClusterView): TracedFinding | undefined {
  if (controllerOf(pod)?.kind !== 'Job') return undefined
  const { containerStatuses: all = [] } = pod.status
  const ended = all.find(({ state }) => state.terminated?.exitCode === 0)
  const running = all.find(({ state }) => state.running !== undefined)
  const waitedMs = now - Date.parse(ended?.state.terminated?.finishedAt ?? '')
  if (ended === undefined || running === undefined || waitedMs < HELPER_PATIENCE_MS)
    return undefined
  return findingOf(
    'HelperKeepsRunning',
    `The container ${ended.name} has completed, but ${running.name} keeps running, so the Job cannot complete.`,
    {
      // The second container may only be slower.
      isUnproven: true,
      look: on(pod, 'logs', '-c', running.name),
    },
  )
}

/** What the last log of a deleted pod says. Undefined if the history lacks the pod. */
export function deletedPodFinding(
  at: ObjectName,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const pod = evidence.deletedPod(at)
  if (pod === undefined) return undefined
  const { initContainers = [], containers } = pod.spec
  const leads = [...containers, ...initContainers.toReversed()]
    .map((container) => ({ pod, container, log: evidence.logOf(pod, container.name, false) }))
    .filter(({ log }) => keyLine(log) !== undefined)
  const lead = leads.find(({ log }) => errorLines(log).length > 0) ?? leads[0]
  const quote = excerpt(keyLine(lead?.log ?? []) ?? '')
  const said = lead && `; its container ${lead.container.name} logged: ${quote}`
  return findingOf('PodDeleted', `The pod ${at.name} was deleted${said ?? '.'}`, { lead, quote })
}
