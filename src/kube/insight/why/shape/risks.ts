// Facts that explain some outages, but that many healthy applications share. None is a finding.
import { Deployment } from '../../../api/generated/apps.ts'
import { Service, type Pod } from '../../../api/generated/core.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { nameOf } from '../finding.ts'
import { lastErrors } from '../inside/deepen.ts'
import { excerpt } from '../key-line.ts'
import { originOf, replicasOf, type ContainerUnderDiagnosis } from '../objects/origin.ts'
import { selectedBy } from '../objects/service.ts'
import { unsavedDirectory } from './unsaved-data.ts'

export interface ReadyPodRiskWarning {
  readonly summary: string
  readonly remedy?: string
}

/** The risks of a ready pod, judged by its first container. */
export function risksOf(pod: Pod, evidence: DiagnosisClusterView): readonly ReadyPodRiskWarning[] {
  const [container] = pod.spec.containers
  if (container === undefined) return []
  const subject = { pod, container, origin: originOf(pod, evidence) }
  return [unsavedData, rolloutGap, unprobed, loggedError].flatMap(
    (rule) => evidence.ifAllowed(() => rule(subject, evidence)) ?? [],
  )
}

function unsavedData(
  { pod, container }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): ReadyPodRiskWarning | undefined {
  const path = unsavedDirectory(pod, container, evidence)
  if (path === undefined) return undefined
  return {
    summary: `The container ${container.name} has no persistent volume for its data in ${path}, so that data is lost with the pod.`,
    remedy: 'If you need that data, copy it out of the pod first, and then mount a claim there.',
  }
}

function rolloutGap({ origin }: ContainerUnderDiagnosis): ReadyPodRiskWarning | undefined {
  if (origin.kind !== Deployment.kind || !origin.object) return undefined
  const { maxUnavailable = 0 } = (origin.object as Deployment).spec.strategy.rollingUpdate ?? {}
  const stopsAll = maxUnavailable === '100%' || Number(maxUnavailable) >= replicasOf(origin)
  if (!stopsAll) return undefined
  return {
    summary: `Each update of ${nameOf(origin)} stops all its pods before a new pod is ready, because it has ${replicasOf(origin)} replica(s) and maxUnavailable is ${maxUnavailable}.`,
    remedy: 'Set maxUnavailable to 0, if an old and a new pod can run at the same time.',
  }
}

function unprobed(
  { pod, origin }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): ReadyPodRiskWarning | undefined {
  const isProbed = pod.spec.containers.some((one) => one.readinessProbe ?? one.startupProbe)
  if (isProbed || origin.kind === pod.kind) return undefined
  const service = evidence
    .list(Service, pod.metadata.namespace)
    .find((one) =>
      selectedBy(one, evidence).some(({ metadata }) => metadata.uid === pod.metadata.uid),
    )
  if (service === undefined) return undefined
  return {
    summary: `The pods of ${nameOf(origin)} have no readiness probe, so ${nameOf(service)} sends requests to a new pod before its program listens.`,
    remedy: 'Add a readiness probe to the container.',
  }
}

function loggedError(
  { pod, container: { name } }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): ReadyPodRiskWarning | undefined {
  const [line] = lastErrors(evidence.logOf(pod, name, false))
  if (line === undefined) return undefined
  return {
    summary: `The container ${name} logs an error, which may concern only one request: ${excerpt(line)}`,
  }
}
