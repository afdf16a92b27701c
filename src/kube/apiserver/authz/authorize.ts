import { AUTHENTICATED, MASTERS, type User } from '../authn/user.ts'
import type { Action, Authorizer } from './action.ts'

const DISCOVERY = /^\/(api|apis|openapi|version|\.well-known|openid)(\/|$)/
const ABOUT_ONESELF = /^selfsubject(access|rules|)reviews$/

/**
 * The policy in the absence of RBAC: `system:masters` may do everything. Other authenticated users
 * may read discovery and create self-reviews, and anonymous users may read `/version`.
 */
export const onlyMasters: Authorizer = (user, action) => {
  return { isAllowed: isAllowed(user, action), reason: '' }
}

function isAllowed({ groups }: User, action: Action): boolean {
  if (groups.includes(MASTERS)) return true
  if (action.type === 'path' && action.path === '/version') return true
  if (!groups.includes(AUTHENTICATED)) return false
  return action.type === 'path'
    ? action.verb === 'get' && DISCOVERY.test(action.path)
    : action.verb === 'create' && ABOUT_ONESELF.test(action.resource)
}

/** kube-apiserver's message for a 403. */
export function refusalText({ name: user }: User, action: Action): string {
  if (action.type === 'path') {
    return `forbidden: User "${user}" cannot ${action.verb} path "${action.path}"`
  }
  const { verb, group, resource, subresource, namespace, name } = action
  const what = group === '' ? resource : `${resource}.${group}`
  const part = subresource === '' ? resource : `${resource}/${subresource}`
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`
  return (
    `${what}${name === '' ? '' : ` "${name}"`} is forbidden: User "${user}" cannot ${verb} ` +
    `resource "${part}" in API group "${group}" ${where}`
  )
}
