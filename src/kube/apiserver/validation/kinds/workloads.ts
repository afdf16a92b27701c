import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { isObject, objectsOf, partOf, textIn, textOf } from '../../../api/json.ts'
import { labelsMatch } from '../../../api/label-selector.ts'
import { nameOf } from '../../../api/metadata.ts'
import {
  forbidden,
  invalidValue,
  required,
  unsupported,
  type Problem,
  type TypeRule,
} from '../problem.ts'

/** A workload's selector must match its own pod template. */
function workloadRule(kind: string): TypeRule {
  return (spec, at) => {
    const { selector } = spec
    const template = partOf(spec, 'template')
    const pod = partOf(template, 'spec')
    const { labels } = partOf(template, 'metadata')
    const found: Problem[] = []
    if (isEmptySelector(selector)) {
      const why = `empty selector is invalid for ${kind}`
      found.push(invalidValue(`${at}.selector`, selector, why))
    } else if (isObject(selector) && !labelsMatch(selector, labels)) {
      const why = '`selector` does not match template `labels`'
      found.push(invalidValue(`${at}.template.metadata.labels`, labels, why))
    }
    return [...found, ...alwaysProblems(pod, `${at}.template.spec`)]
  }
}

/** The pods of a long-running workload must not terminate by themselves. */
function alwaysProblems(pod: JsonObject, at: string): readonly Problem[] {
  const policy = textIn(pod, 'restartPolicy')
  const isForEver = policy === '' || policy === 'Always'
  return [
    ...(isForEver ? [] : [unsupported(`${at}.restartPolicy`, policy, ['Always'])]),
    ...(pod['activeDeadlineSeconds'] === undefined
      ? []
      : [
          forbidden(
            `${at}.activeDeadlineSeconds`,
            'may not be set in the pod template of a long-running workload',
          ),
        ]),
  ]
}

function isEmptySelector(selector: JsonValue | undefined): boolean {
  if (!isObject(selector)) return false
  return ['matchLabels', 'matchExpressions'].every((name) => {
    return Object.keys(selector[name] ?? {}).length === 0
  })
}

/** A StatefulSet spec as its pods get it: without hostname and subdomain, with claim volumes. */
export function withEffectiveTemplate(spec: JsonObject): JsonObject {
  const template = partOf(spec, 'template')
  const { hostname: _, subdomain: __, ...pod } = partOf(template, 'spec')
  const claims = new Set(objectsOf(spec['volumeClaimTemplates']).map(nameOf))
  const volumes = [
    ...objectsOf(pod['volumes']).filter((one) => !claims.has(textIn(one, 'name'))),
    ...[...claims].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  ]
  return { ...spec, template: { ...template, spec: { ...pod, volumes } } }
}

/** A ReplicationController's selector is a plain label map. */
function replicationProblems(spec: JsonObject, at: string): readonly Problem[] {
  const selector = partOf(spec, 'selector')
  if (Object.keys(selector).length === 0) return [required(`${at}.selector`)]
  const { labels } = partOf(partOf(spec, 'template'), 'metadata')
  if (labelsMatch({ matchLabels: selector }, labels)) return []
  const why = '`selector` does not match template `labels`'
  return [invalidValue(`${at}.template.metadata.labels`, labels, why)]
}

function rolloutProblems(rolling: JsonObject, at: string): readonly Problem[] {
  const isNone = (value: JsonValue | undefined): boolean => Number.parseInt(textOf(value), 10) === 0
  if (!isNone(rolling['maxUnavailable']) || !isNone(rolling['maxSurge'])) return []
  const why = 'may not be 0 when `maxSurge` is 0'
  return [invalidValue(`${at}.maxUnavailable`, rolling['maxUnavailable'], why)]
}

function strategyProblems({ type, rollingUpdate }: JsonObject, at: string): readonly Problem[] {
  if (type !== 'Recreate' || !isObject(rollingUpdate)) return []
  const why = "may not be specified when strategy `type` is 'Recreate'"
  return [forbidden(`${at}.rollingUpdate`, why)]
}

/** A rollout could never succeed if its deadline passed before `minReadySeconds`. */
function progressDeadlineProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { progressDeadlineSeconds: deadline, minReadySeconds: least = 0 } = spec
  if (deadline === undefined || Number(deadline) > Number(least)) return []
  const why = 'must be greater than minReadySeconds'
  return [invalidValue(`${at}.progressDeadlineSeconds`, deadline, why)]
}

/** `rollingUpdate` is not allowed with the strategy `OnDelete`. */
function updateProblems({ type, rollingUpdate }: JsonObject, at: string): readonly Problem[] {
  if (type !== 'OnDelete' || !isObject(rollingUpdate)) return []
  const why = "only allowed for updateStrategy 'RollingUpdate'"
  return [invalidValue(`${at}.rollingUpdate`, rollingUpdate, why)]
}

function surgeProblems({ maxSurge, maxUnavailable }: JsonObject, at: string): readonly Problem[] {
  const [more, fewer] = [maxSurge, maxUnavailable].map((one) => Number.parseInt(textOf(one), 10))
  if (more === 0 && fewer === 0) {
    return [required(`${at}.maxUnavailable`, 'cannot be 0 when maxSurge is 0')]
  }
  if (!more || !fewer) return []
  const why = 'may not be set when maxUnavailable is non-zero'
  return [invalidValue(`${at}.maxSurge`, maxSurge, why)]
}

function budgetProblems(spec: JsonObject, at: string): readonly Problem[] {
  if (spec['minAvailable'] === undefined || spec['maxUnavailable'] === undefined) return []
  return [invalidValue(at, spec, 'minAvailable and maxUnavailable cannot be both set')]
}

export const workloadRules: Readonly<Record<string, TypeRule>> = {
  'apps.DaemonSetSpec': workloadRule('daemonset'),
  'apps.DeploymentSpec': (spec, at) => [
    ...workloadRule('deployment')(spec, at),
    ...progressDeadlineProblems(spec, at),
  ],
  'apps.ReplicaSetSpec': workloadRule('deployment'),
  'apps.StatefulSetSpec': workloadRule('statefulset'),
  'apps.DeploymentStrategy': strategyProblems,
  'apps.RollingUpdateDaemonSet': surgeProblems,
  'apps.RollingUpdateDeployment': rolloutProblems,
  'apps.StatefulSetUpdateStrategy': updateProblems,
  'core.ReplicationControllerSpec': replicationProblems,
  'policy.PodDisruptionBudgetSpec': budgetProblems,
}
