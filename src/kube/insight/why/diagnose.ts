// All checks of one object, in the order of what they prove.
import { HelmChart, HelmChartConfig } from '../../addons/helm/resources.ts'
import type { Job } from '../../api/generated/batch.ts'
import { ConfigMap, PersistentVolumeClaim, Pod } from '../../api/generated/core.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isActive, isReady, isTerminal } from '../../api/objects/pods.ts'
import { isDeleting, type KubeObject, type Resource } from '../../api/objects/resource.ts'
import { isOfKubernetes } from '../../api/references/index.ts'
import { manifestsFinding } from '../../health/manifests.ts'
import { statusFinding } from './any-kind/conditions.ts'
import { customDnsFinding, ignoredSettingsFinding } from './any-kind/ignored-settings.ts'
import { referenceFindings } from './any-kind/references.ts'
import { warningFinding } from './any-kind/warnings.ts'
import { on } from './commands.ts'
import type { DiagnosisClusterView } from './evidence.ts'
import {
  IN_PROGRESS,
  nameOf,
  REFERENCES_CHECK,
  via,
  WARNINGS_CHECK,
  worstOf,
  type TracedFinding,
} from './finding.ts'
import { deepened, loggedFinding, runningFinding } from './inside/deepen.ts'
import { autoscalerFinding, autoscalersOf } from './objects/autoscaler.ts'
import { deletionFinding } from './objects/deletion.ts'
import { helmChartFinding, helmConfigFinding } from './objects/helm-chart.ts'
import { ownChecksOf } from './objects/kinds.ts'
import {
  fullFinding,
  holdFinding,
  inClaims,
  recentKill,
  volumeTrouble,
} from './objects/local-volume.ts'
import { projectionOf } from './objects/mounts.ts'
import { silenceOf } from './objects/node.ts'
import { oneOfEach } from './objects/origin.ts'
import { podFinding } from './objects/pod.ts'
import { socketFinding } from './shape/k3s.ts'
import { withPast } from './shape/past.ts'
import { podSuspicion, specSuspicion } from './shape/suspicions.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** Their conditions only repeat, late, what their own checks find in the pods. */
const JUDGED_BY_PODS = /^(apps|batch)\/v1 |^v1 (Pod|ReplicationController)$/

/** How a node words an eviction for the pod's own storage limit. */
const OWN_LIMIT = /EmptyDir volume .* exceeds the limit|ephemeral.* limit/

/** The findings of an object, the worst first. Each is computed when it is asked for. */
export function* findingsOf(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): Iterable<TracedFinding> {
  if (isDeleting(object)) {
    const held = isOf(Pod, object) ? inClaims(object, evidence, holdFinding) : undefined
    const finding = held ?? ofHelmChart(object, evidence) ?? deletionFinding(object, evidence)
    return yield* rated('warning', finding)
  }
  yield* rated('warning', inventoryFinding(object))
  const checks = ownChecksOf(object)
  const found = evidence.ifReadable(
    () => checks?.diagnose(object, evidence) ?? ofHelmChart(object, evidence),
  )
  const deep = found && deepened(found, evidence)
  const own = deep
    ? (evidence.ifAllowed(() => withPast(deep, evidence)) ?? deep)
    : onSilentNode(object, evidence)
  const fails = rated('failure', own)[0]?.level === 'failure'
  if (fails) yield* rated('failure', own)
  if (isFinished(object)) return
  const ofVolumes = volumeFindings(object, evidence)
  yield* ofVolumes
  yield* rated('warning', misplacedSocket(object, evidence), WARNINGS_CHECK)
  const hasWord = !JUDGED_BY_PODS.test(`${object.apiVersion} ${object.kind}`)
  const status = hasWord && !fails ? statusFinding(object) : undefined
  const isReported = status !== undefined && status.code !== IN_PROGRESS
  const inside = fails || isReported ? undefined : inPods(object, evidence, runningFinding)
  yield* rated('warning', inside)
  const references = referenceFindings(object, evidence)
  // A custom object may name what it is to make, so its own word goes first.
  const isExplained = references.length > 0 && isOfKubernetes(object)
  if (isReported && !isExplained) {
    yield* rated('failure', evidence.ifAllowed(() => autoscalerFinding(object, evidence)) ?? status)
  }
  for (const one of references)
    yield* rated(isReported ? 'failure' : 'warning', one, REFERENCES_CHECK)
  const ignored = ignoredSetting(object, evidence)
  yield* rated('warning', ignored, WARNINGS_CHECK)
  if (fails || isReported || ignored || inside || ofVolumes.length > 0 || references.length > 0)
    return
  const warned = (one: KubeObject) =>
    recentKill(one, evidence) ?? warningFinding(one, evidence, checks !== undefined)
  yield* rated(
    'warning',
    evidence.ifAllowed(() => worstOf([object, ...readyPodsOf(object, evidence)], warned)),
    WARNINGS_CHECK,
  )
  yield* rated('ok', own ?? status)
}

/** The answer about one object. Its user suspects it, so a mere error in a log is worth telling. */
export function objectFinding(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const [first] = findingsOf(object, evidence)
  if (first?.check === REFERENCES_CHECK && first.level === 'warning')
    return inPods(object, evidence, loggedFinding) ?? first
  if (first !== undefined && first.code !== 'Warning') return first
  // A new autoscaler lacks metrics for a while, so only a mistake in the objects counts.
  const ofAutoscaler = (one: KubeObject): TracedFinding | undefined => {
    const [finding] = findingsOf(one, evidence)
    const isMistake = finding?.check === REFERENCES_CHECK || finding?.fix !== undefined
    return isMistake ? finding : undefined
  }
  return (
    evidence.ifAllowed(() => specSuspicion(object, evidence)) ??
    inPods(object, evidence, podSuspicion) ??
    first ??
    inPods(object, evidence, loggedFinding) ??
    evidence.ifAllowed(
      () =>
        lastEviction(object, evidence) ?? worstOf(autoscalersOf(object, evidence), ofAutoscaler),
    )
  )
}

/** A workload replaces an evicted pod, and works until the new pod reaches the same limit. */
function lastEviction(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const pods = ownChecksOf(object)?.podsOf(object, evidence) ?? []
  const owners = readyPodsOf(object, evidence).map((pod) => controllerOf(pod)?.uid)
  const evicted = pods.filter(
    (pod) => pod.status.reason === 'Evicted' && owners.includes(controllerOf(pod)?.uid),
  )
  const atLimit = evicted.filter((pod) => OWN_LIMIT.test(pod.status.message ?? ''))
  return worstOf(atLimit, (pod) => podFinding(pod, evidence))
}

/** What {@link objectFinding} checks of an object. It notes the rest with the evidence. */
export function coverOf(object: KubeObject, evidence: DiagnosisClusterView): readonly string[] {
  const cover = ownChecksOf(object)?.cover
  const hasPods = evidence.ifAllowed(() => readyPodsOf(object, evidence).length)
  if (cover === undefined) evidence.skip(`whether a ${object.kind} does what it is meant to`)
  else if (hasPods) evidence.skip('whether the application responds correctly')
  const isWorkload = /^(Deployment|StatefulSet)$/.test(object.kind)
  if (isWorkload && hasPods && !readyPodsOf(object, evidence).some(keepsFiles))
    evidence.skip('whether it must keep files, since its pods have no persistent volume')
  if (isFinished(object)) return ['that it has completed']
  const hasLogs = evidence.ifAllowed(() =>
    oneOfEach(readyPodsOf(object, evidence)).some(
      (pod) => evidence.logOf(pod, pod.spec.containers[0]?.name ?? '', false).length > 0,
    ),
  )
  const usual = ['its conditions', 'the objects that it refers to', 'its warnings']
  return [...(cover ? [cover] : []), ...usual, ...(hasLogs ? ['a sample of its logs'] : [])]
}

function keepsFiles({ spec: { volumes = [] } }: Pod): boolean {
  return volumes.some((one) => !one.emptyDir && !projectionOf(one))
}

/** Those of a workload, or behind a Service or an Ingress. */
export function readyPodsOf(object: KubeObject, evidence: DiagnosisClusterView): readonly Pod[] {
  const all = ownChecksOf(object)?.podsOf(object, evidence) ?? []
  return all.filter((pod) => isActive(pod) && isReady(pod))
}

/**
 * Each pod of a StatefulSet has claims of its own, so all are checked. Lost writes are reported
 * until a user dismisses them, so they must not hide what has happened since.
 */
function volumeFindings(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): readonly TracedFinding[] {
  const all = evidence.ifAllowed(() => ownChecksOf(object)?.podsOf(object, evidence)) ?? []
  const pods = all.filter(isActive)
  const ofClaims = (check: typeof volumeTrouble): TracedFinding | undefined =>
    isOf(PersistentVolumeClaim, object)
      ? check(object, evidence)
      : worstOf(pods, (pod) => inClaims(pod, evidence, check))
  const full = ofClaims(fullFinding)
  const kill = evidence.ifAllowed(() => worstOf(pods, (pod) => recentKill(pod, evidence)))
  const other = ofClaims(volumeTrouble)
  return [
    ...rated('warning', full),
    ...rated('warning', kill, WARNINGS_CHECK),
    ...rated('warning', other?.code === full?.code ? undefined : other),
  ]
}

/** The pod need not be ready: with the type `Socket`, it does not start. */
function misplacedSocket(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  return evidence.ifAllowed(() => {
    const pods = ownChecksOf(object)?.podsOf(object, evidence) ?? []
    return worstOf(pods.filter(isActive), (pod) => socketFinding(pod, evidence))
  })
}

function ofHelmChart(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  return isOf(HelmChart, object) ? helmChartFinding(object, evidence) : undefined
}

function ignoredSetting(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (isOf(HelmChartConfig, object)) return helmConfigFinding(object, evidence)
  if (isOf(ConfigMap, object)) return customDnsFinding(object, evidence)
  return ignoredSettingsFinding(object)
}

function inventoryFinding(object: KubeObject): TracedFinding | undefined {
  const finding = manifestsFinding(object)
  return finding && { ...finding, look: on(object, 'get', '-o', 'yaml') }
}

function isOf<Type extends KubeObject>(kind: Resource<Type>, object: KubeObject): object is Type {
  return object.apiVersion === kind.apiVersion && object.kind === kind.kind
}

function onSilentNode(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  return evidence.ifAllowed(() =>
    worstOf(readyPodsOf(object, evidence), (pod) =>
      via(`${nameOf(pod)} is still marked as ready`, silenceOf(pod.spec.nodeName, evidence)),
    ),
  )
}

function inPods(
  object: KubeObject,
  evidence: DiagnosisClusterView,
  check: (pod: Pod, evidence: DiagnosisClusterView) => TracedFinding | undefined,
): TracedFinding | undefined {
  return evidence.ifAllowed(() =>
    worstOf(oneOfEach(readyPodsOf(object, evidence)), (pod) => check(pod, evidence)),
  )
}

/** A finding with the level of its effect on the object that is checked. */
function rated(
  level: HealthFinding['level'],
  finding: TracedFinding | undefined,
  check = finding?.check ?? '',
): readonly TracedFinding[] {
  if (finding === undefined) return []
  // A pod that waits for a cordoned node has the node's code, but a longer way to it.
  const isBlocked = finding.code === 'NodeCordoned' && Boolean(finding.chain?.length)
  return [{ ...finding, check, level: finding.level === 'ok' && !isBlocked ? 'ok' : level }]
}

function isFinished(object: KubeObject): boolean {
  if (isOf(Pod, object)) return isTerminal(object)
  return object.apiVersion === 'batch/v1' && Boolean((object as Job).status?.completionTime)
}
