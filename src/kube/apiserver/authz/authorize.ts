import type { Target } from '../http/request-path.ts'
import { groupVersion } from '../../api/kinds.ts'
import { AUTHENTICATED, MASTERS, type User } from '../authn/user.ts'

/** What somebody wants to do, in the words of Kubernetes' roles. */
export type Deed =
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

/** Whether somebody may do that. */
export type Authorizer = (user: User, deed: Deed) => boolean

const VERBS: Readonly<Record<string, readonly [one: string, all: string]>> = {
  GET: ['get', 'list'],
  HEAD: ['get', 'list'],
  POST: ['create', 'create'],
  PUT: ['update', 'update'],
  PATCH: ['patch', 'patch'],
  DELETE: ['delete', 'deletecollection'],
}

/** What a request comes to; `target` is what its path names, if that is a resource. */
export function deedOf(
  method: string,
  path: string,
  target: Target | undefined,
  isWatch: boolean,
): Deed {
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
    // A namespace lies in itself.
    namespace: resource === 'namespaces' ? name : namespace,
    name,
  }
}

const DISCOVERY = /^\/(api|apis|openapi|version|\.well-known|openid)(\/|$)/
const ABOUT_ONESELF = /^selfsubject(access|rules|)reviews$/

/**
 * Until there are roles: masters may do all. Others may see what there is and ask what they may,
 * which Kubernetes allows everybody who is known, and nothing else.
 */
export const onlyMasters: Authorizer = ({ groups }, deed) => {
  if (groups.includes(MASTERS)) return true
  if (deed.type === 'path' && deed.path === '/version') return true
  if (!groups.includes(AUTHENTICATED)) return false
  return deed.type === 'path'
    ? deed.verb === 'get' && DISCOVERY.test(deed.path)
    : deed.verb === 'create' && ABOUT_ONESELF.test(deed.resource)
}

/** Why it is refused, as clients know it. */
export function refusalText({ name: user }: User, deed: Deed): string {
  if (deed.type === 'path') {
    return `forbidden: User "${user}" cannot ${deed.verb} path "${deed.path}"`
  }
  const { verb, group, resource, subresource, namespace, name } = deed
  const what = group === '' ? resource : `${resource}.${group}`
  const part = subresource === '' ? resource : `${resource}/${subresource}`
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`
  return (
    `${what}${name === '' ? '' : ` "${name}"`} is forbidden: User "${user}" cannot ${verb} ` +
    `resource "${part}" in API group "${group}" ${where}`
  )
}
