import type { PolicyRule, RoleRef } from '../../api/generated/rbac.ts'
import {
  includesOrAll,
  namesObject,
  namesPath,
  namesResource,
  RBAC_GROUP,
} from '../../api/rbac/rules.ts'
import type { User } from '../authn/user.ts'
import type { Action, Authorizer } from './action.ts'
import type { PolicyIndex } from './policy-index.ts'
import type { Policy } from './policy.ts'

/** What a user's bindings grant in one namespace. */
export interface HeldRules {
  readonly rules: readonly PolicyRule[]
  /** The bound roles that do not exist. */
  readonly missing: readonly RoleRef[]
}

/** Allows what a rule of a role that is bound to the user allows. */
export function rbacAuthorizer(policy: Policy): Authorizer {
  return (user, action) => {
    const { index } = policy
    const missing: RoleRef[] = []
    const allows = (rule: PolicyRule): boolean => ruleAllows(rule, action)
    const grant = index.find(user, action.type === 'path' ? '' : action.namespace, (one) => {
      const rules = index.rulesAt(one.role)
      if (rules === undefined) missing.push(one.roleRef)
      return rules?.some(allows) === true
    })
    if (grant !== undefined) return { isAllowed: true, reason: grant.reason }
    return { isAllowed: false, reason: missing.length > 0 ? `RBAC: ${notFoundText(missing)}` : '' }
  }
}

/** All rules that apply to a user in a namespace, or with '' in the whole cluster. */
export function heldRules(index: PolicyIndex, user: User, namespace: string): HeldRules {
  const grants = index.grantsOf(user, namespace)
  return {
    rules: grants.flatMap(({ role }) => index.rulesAt(role) ?? []),
    missing: grants.flatMap(({ role, roleRef }) => (index.rulesAt(role) ? [] : [roleRef])),
  }
}

/** Whether one rule allows an action. */
export function ruleAllows(rule: PolicyRule, action: Action): boolean {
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
