import type { JsonObject } from '../../../proto/index.ts'
import type { PolicyRule } from '../../api/generated/rbac.ts'
import { isSameJson } from '../../api/json.ts'
import { withMetadata } from '../../api/metadata.ts'
import type { RbacObject } from '../../api/rbac/default-roles/default-policy.ts'
import { permissionCount, RBAC_GROUP, uncoveredRules } from '../../api/rbac/rules.ts'
import { ApiError } from '../api-error.ts'
import type { ApiUser } from '../authn/user.ts'
import { resourceAction, type Authorizer, type AuthzResourceAction } from './action.ts'
import { forbiddenResource } from './authorize.ts'
import { rolePath } from './rbac-policy-index.ts'
import type { RbacPolicyCache } from './rbac-policy-cache.ts'
import { heldRules, notFoundText } from './rbac.ts'

/** The lists of a rule multiply, so a small role could otherwise hold the thread for minutes. */
const PERMISSIONS_MAX = 100_000

const EVERYTHING: readonly PolicyRule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { verbs: ['*'], nonResourceURLs: ['*'] },
]

/** What decides about a user's rights. */
export interface EscalationCheckContext {
  readonly authorize: Authorizer
  readonly policy: RbacPolicyCache
}

/**
 * Rejects with `ApiError` if a role or binding would grant what its writer does not hold, unless
 * the writer may `escalate` the role or `bind` it. `request` is the action of the write.
 */
export async function checkEscalation(
  { authorize, policy }: EscalationCheckContext,
  user: ApiUser,
  request: AuthzResourceAction,
  { object, live }: { readonly object: JsonObject; readonly live: JsonObject | undefined },
): Promise<void> {
  const { metadata, roleRef, rules } = object as unknown as RbacObject
  const { resource } = request
  const { name, namespace = '' } = metadata
  const exemption =
    roleRef === undefined
      ? { verb: 'escalate', resource, name: request.name }
      : { verb: 'bind', resource: `${roleRef.kind.toLowerCase()}s`, name: roleRef.name }
  const about = { group: RBAC_GROUP, namespace }
  if (authorize(user, resourceAction({ ...about, ...exemption })).isAllowed) return
  // The garbage collector must be able to release any role.
  if (live !== undefined && isSameJson(withoutOwners(object), withoutOwners(live))) return
  // Another API server may just have stored the role, or added to it.
  await policy.catchUp()
  const granted =
    roleRef === undefined ? rules : policy.index.roles.rulesAt(rolePath(roleRef, namespace))
  // For a missing role, kube-apiserver names the resource of the request, and not the role's.
  if (roleRef !== undefined && granted === undefined) {
    const details = { name: roleRef.name, group: RBAC_GROUP, kind: resource }
    throw new ApiError('NotFound', notFoundText([roleRef], resource), details)
  }
  const held = heldRules(policy.index, user, namespace)
  let why = escalationText(user, held.rules, granted ?? [], notFoundText(held.missing, resource))
  if (why === '' && [object, live].some(isAggregated)) {
    const isAdmin = uncoveredRules(held.rules, EVERYTHING).length === 0
    if (!isAdmin) why = 'must have cluster-admin privileges to use the aggregationRule'
  }
  if (why !== '') throw forbiddenResource({ group: RBAC_GROUP, resource, name }, why)
}

/** An object without what the garbage collector changes. */
export function withoutOwners(object: JsonObject): JsonObject {
  const ignored = ['ownerReferences', 'finalizers', 'managedFields', 'resourceVersion']
  return withMetadata(object, Object.fromEntries(ignored.map((field) => [field, undefined])))
}

function isAggregated(object: JsonObject | undefined): boolean {
  const role = object as unknown as RbacObject | undefined
  return (role?.aggregationRule?.clusterRoleSelectors?.length ?? 0) > 0
}

/** Empty if the user holds every permission of `granted`. */
function escalationText(
  user: ApiUser,
  held: readonly PolicyRule[],
  granted: readonly PolicyRule[],
  error: string,
): string {
  const count = granted.reduce((sum, rule) => sum + permissionCount(rule), 0)
  if (count > PERMISSIONS_MAX) {
    return `granting more than ${PERMISSIONS_MAX} permissions needs the verb escalate or bind`
  }
  const missing = uncoveredRules(held, granted)
  if (missing.length === 0) return ''
  const who = `user ${JSON.stringify(user.name)} (groups=${listText(user.groups)})`
  const lines = [...new Set(joinVerbs(missing).map(ruleText))].toSorted()
  const errors = error === '' ? '' : `; resolution errors: [${error}]`
  const what = 'is attempting to grant RBAC permissions not currently held'
  return `${who} ${what}:\n${lines.join('\n')}${errors}`
}

/** Makes one rule of those that differ only in their verb. Rules for URLs stay apart. */
function joinVerbs(rules: readonly PolicyRule[]): readonly PolicyRule[] {
  const joined = new Map<string, PolicyRule & { readonly verbs: string[] }>()
  for (const rule of rules) {
    const key = ruleText(rule.nonResourceURLs === undefined ? { ...rule, verbs: [] } : rule)
    const known = joined.get(key)
    if (known === undefined) joined.set(key, { ...rule, verbs: [...rule.verbs] })
    else if (rule.nonResourceURLs === undefined) known.verbs.push(...rule.verbs)
  }
  return [...joined.values()]
}

function ruleText(rule: PolicyRule): string {
  const lists = {
    APIGroups: rule.apiGroups,
    Resources: rule.resources,
    NonResourceURLs: rule.nonResourceURLs,
    ResourceNames: rule.resourceNames,
    Verbs: rule.verbs,
  }
  const parts = Object.entries(lists).flatMap(([name, values]) => {
    return values === undefined ? [] : [`${name}:${listText(values)}`]
  })
  return `{${parts.join(', ')}}`
}

function listText(values: readonly string[]): string {
  return `[${values.map((value) => JSON.stringify(value)).join(' ')}]`
}
