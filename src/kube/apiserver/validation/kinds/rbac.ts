import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { objectsOf, partOf, textIn, textOf } from '../../../api/json.ts'
import { nameOf } from '../../../api/metadata.ts'
import { SYSTEM_PRIORITY_CLASSES } from '../../../api/system-priority-classes.ts'
import {
  forbidden,
  invalidValue,
  required,
  unsupported,
  type Problem,
  type TypeRule,
} from '../problem.ts'

const GROUP = 'rbac.authorization.k8s.io'
/** The highest user-defined priority. */
const PRIORITY_MAX = 1_000_000_000

function permissionProblems(rule: JsonObject, at: string): readonly Problem[] {
  const isNone = (name: string): boolean => {
    const values: JsonValue | undefined = rule[name]
    return !Array.isArray(values) || values.length === 0
  }
  if (!isNone('nonResourceURLs')) {
    const isBoth = ['apiGroups', 'resources', 'resourceNames'].some((name) => !isNone(name))
    const why = 'rules cannot apply to both regular resources and non-resource URLs'
    const place = `${at}.nonResourceURLs`
    return isBoth ? [invalidValue(place, rule['nonResourceURLs'], why)] : []
  }
  const groups = 'resource rules must supply at least one api group'
  const resources = 'resource rules must supply at least one resource'
  return [
    ...(isNone('apiGroups') ? [required(`${at}.apiGroups`, groups)] : []),
    ...(isNone('resources') ? [required(`${at}.resources`, resources)] : []),
  ]
}

function roleRefProblems({ apiGroup, kind }: JsonObject, at: string): readonly Problem[] {
  const group = typeof apiGroup === 'string' ? apiGroup : ''
  const name = typeof kind === 'string' ? kind : ''
  const kinds = ['Role', 'ClusterRole']
  return [
    ...(group === GROUP ? [] : [unsupported(`${at}.apiGroup`, group, [GROUP])]),
    ...(name === '' || kinds.includes(name) ? [] : [unsupported(`${at}.kind`, name, kinds)]),
  ]
}

function subjectProblems(subject: JsonObject, at: string): readonly Problem[] {
  const kind = textIn(subject, 'kind')
  const kinds = ['ServiceAccount', 'User', 'Group']
  return kind === '' || kinds.includes(kind) ? [] : [unsupported(`${at}.kind`, kind, kinds)]
}

/** Only a RoleBinding can default the namespace of a ServiceAccount subject. */
function clusterBindingProblems({ subjects }: JsonObject): readonly Problem[] {
  return objectsOf(subjects).flatMap((subject, at) => {
    const lacksNamespace =
      subject['kind'] === 'ServiceAccount' && textIn(subject, 'namespace') === ''
    return lacksNamespace ? [required(`subjects[${at}].namespace`)] : []
  })
}

function priorityProblems(priority: JsonObject): readonly Problem[] {
  const name = textIn(partOf(priority, 'metadata'), 'name')
  const system = SYSTEM_PRIORITY_CLASSES.find((one) => nameOf(one) === name)
  const reserved = "priority class names with 'system-' prefix are reserved for system use only"
  if (system !== undefined) {
    const wrong = ['value', 'globalDefault'].find((field) => priority[field] !== system[field])
    if (wrong === undefined) return []
    const error = `${wrong} of ${name} PriorityClass must be ${textOf(system[wrong] ?? false)}`
    return [forbidden('metadata.name', `${reserved}. error: ${error}`)]
  }
  const why = `maximum allowed value of a user defined priority is ${PRIORITY_MAX}`
  return [
    ...(name.startsWith('system-') ? [forbidden('metadata.name', reserved)] : []),
    ...(Number(priority['value']) > PRIORITY_MAX ? [forbidden('value', why)] : []),
  ]
}

/** A namespaced Role cannot grant non-resource URLs. */
function roleProblems({ rules }: JsonObject): readonly Problem[] {
  const why = 'namespaced rules cannot apply to non-resource URLs'
  return objectsOf(rules).flatMap(({ nonResourceURLs: urls }, at) => {
    const isNone = !Array.isArray(urls) || urls.length === 0
    return isNone ? [] : [invalidValue(`rules[${at}].nonResourceURLs`, urls, why)]
  })
}

export const rbacRules: Readonly<Record<string, TypeRule>> = {
  'rbac.ClusterRoleBinding': clusterBindingProblems,
  'rbac.PolicyRule': permissionProblems,
  'rbac.Role': roleProblems,
  'rbac.RoleRef': roleRefProblems,
  'rbac.Subject': subjectProblems,
  'scheduling.PriorityClass': priorityProblems,
}
