import { groupVersion } from '../../api/kinds.ts'
import type { User } from '../authn/user.ts'
import type { Target } from '../http/request-path.ts'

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

/** An authorizer's answer. The reason is shown in reviews, refusals and the audit log. */
export interface Decision {
  readonly isAllowed: boolean
  readonly reason: string
}

/** Decides whether a user may perform an action. It reads only the watch cache. */
export type Authorizer = (user: User, action: Action) => Decision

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
