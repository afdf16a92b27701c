import type { Target } from '../http/request-path.ts'
import { groupVersion } from '../../api/kinds.ts'
import { AUTHENTICATED, MASTERS, type User } from '../authn/user.ts'

/** The action that a request performs, in the terms of RBAC rules. */
export type Action =
  | {
      readonly type: 'resource'
      readonly verb: string
      readonly group: string
      readonly resource: string
      readonly subresource: string
      readonly namespace: string
      readonly name: string
    }
  | { readonly type: 'path'; readonly verb: string; readonly path: string }

/** Decides whether a user may perform an action. */
export type Authorizer = (user: User, action: Action) => boolean

const VERBS: Readonly<Record<string, readonly [one: string, all: string]>> = {
  GET: ['get', 'list'],
  HEAD: ['get', 'list'],
  POST: ['create', 'create'],
  PUT: ['update', 'update'],
  PATCH: ['patch', 'patch'],
  DELETE: ['delete', 'deletecollection'],
}

/** The action of a request. `target` is undefined for a non-resource path. */
export function actionOf(
  method: string,
  path: string,
  target: Target | undefined,
  isWatch: boolean,
): Action {
  if (target === undefined) return { type: 'path', verb: method.toLowerCase(), path }
  const { apiVersion, plural: resource, subresource, namespace, name } = target
  const verb = isWatch ? 'watch' : VERBS[method]?.[name === '' ? 1 : 0]
  const { group } = groupVersion(apiVersion)
  return {
    type: 'resource',
    verb: verb ?? method.toLowerCase(),
    group,
    resource,
    subresource,
    // A Namespace counts as being in itself.
    namespace: resource === 'namespaces' ? name : namespace,
    name,
  }
}

const DISCOVERY = /^\/(api|apis|openapi|version|\.well-known|openid)(\/|$)/
const ABOUT_ONESELF = /^selfsubject(access|rules|)reviews$/

/**
 * The policy in the absence of RBAC: `system:masters` may do everything. Other authenticated users
 * may read discovery and create self-reviews, and anonymous users may read `/version`.
 */
export const onlyMasters: Authorizer = ({ groups }, action) => {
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
