import type { PolicyRule, RoleRef } from '../../api/generated/rbac.ts'
import {
  includesOrAll,
  namesObject,
  namesPath,
  namesResource,
  RBAC_GROUP,
} from '../../api/rbac/rules.ts'
import type { ApiUser } from '../authn/user.ts'
import type { AuthzAction, Authorizer } from './action.ts'
import type { RbacGrant, RbacSubjectGrants, RbacPolicyIndex } from './rbac-policy-index.ts'
import type { RbacPolicyCache } from './rbac-policy-cache.ts'
import type { RoleIndex } from './role-index.ts'

/** A subject's roles are tried one by one up to this number, which is faster than a lookup. */
const FEW_ROLES = 8

/** What a user's bindings grant in one namespace. */
export interface UserRbacRules {
  readonly rules: readonly PolicyRule[]
  /** The bound roles that do not exist. */
  readonly missing: readonly RoleRef[]
}

/** Allows what a rule of a role that is bound to the user allows. */
export function rbacAuthorizer(policy: RbacPolicyCache): Authorizer {
  return (user, action) => {
    const { index } = policy
    const all = index.holdingsOf(user, action.type === 'path' ? '' : action.namespace)
    for (const holdings of all) {
      const grant = allowingGrant(index.roles, holdings, action)
      if (grant !== undefined) return { isAllowed: true, reason: firstOf(grant, all).reason }
    }
    const error = notFoundText(missingRoles(index.roles, all))
    return { isAllowed: false, reason: error && `RBAC: ${error}` }
  }
}

/** Tries the subject's roles or the roles that mention the target, whichever are fewer. */
function allowingGrant(
  roles: RoleIndex,
  holdings: RbacSubjectGrants,
  action: AuthzAction,
): RbacGrant | undefined {
  const candidates = holdings.size > FEW_ROLES ? roles.candidatesFor(action) : undefined
  const count = candidates?.reduce((sum, { size }) => sum + size, 0) ?? Infinity
  const allows = (rule: PolicyRule): boolean => ruleAllows(rule, action)
  for (const paths of (count < holdings.size ? candidates : undefined) ?? [holdings]) {
    for (const path of paths.keys()) {
      const grants = holdings.get(path)
      if (grants && roles.rulesAt(path)?.some(allows)) return grants.values().next().value
    }
  }
  return undefined
}

/** Of a binding that names the user in several ways, the reason gives the first subject. */
function firstOf(grant: RbacGrant, all: readonly RbacSubjectGrants[]): RbacGrant {
  return all.reduce((first, holdings) => {
    const other = holdings.get(grant.role)?.get(grant.binding)
    return other !== undefined && other.position < first.position ? other : first
  }, grant)
}

function missingRoles(roles: RoleIndex, all: readonly RbacSubjectGrants[]): readonly RoleRef[] {
  const missing: RoleRef[] = []
  for (const holdings of all) {
    for (const path of holdings.keys()) {
      if (roles.rulesAt(path) !== undefined) continue
      const [grant] = holdings.get(path)?.values() ?? []
      if (grant !== undefined) missing.push(grant.roleRef)
    }
  }
  return missing
}

/** All rules that apply to a user in a namespace, or with '' in the whole cluster. */
export function heldRules(index: RbacPolicyIndex, user: ApiUser, namespace: string): UserRbacRules {
  return {
    rules: index.grantsOf(user, namespace).flatMap(({ role }) => index.roles.rulesAt(role) ?? []),
    missing: missingRoles(index.roles, index.holdingsOf(user, namespace)),
  }
}

/** Whether one rule allows an action. */
export function ruleAllows(rule: PolicyRule, action: AuthzAction): boolean {
  if (!includesOrAll(rule.verbs, action.verb)) return false
  if (action.type === 'path') return namesPath(rule, action.path)
  return (
    includesOrAll(rule.apiGroups, action.group) &&
    namesResource(rule, action.resource, action.subresource) &&
    namesObject(rule, action.name)
  )
}

/** kube-apiserver's error for missing roles; empty for none. `resource` replaces their kinds. */
export function notFoundText(roles: readonly RoleRef[], resource?: string): string {
  const texts = roles.map(({ kind, name }) => {
    return `${resource ?? kind.toLowerCase()}.${RBAC_GROUP} ${JSON.stringify(name)} not found`
  })
  const distinct = [...new Set(texts)]
  return distinct.length > 1 ? `[${distinct.join(', ')}]` : distinct.join()
}
