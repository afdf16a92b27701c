import type { JsonObject } from '../../../proto/index.ts'
import type { Authorizer, Action } from '../authz/action.ts'
import type { BearerReader } from '../authn/bearer.ts'
import { ISSUER } from '../authn/tokens.ts'
import { userInfo, type User } from '../authn/user.ts'
import { isObject, partOf, textIn, textsOf } from '../../api/json.ts'

/** The requesting user, and the services that a review consults. */
export interface ReviewContext {
  readonly user: User
  readonly allows: Authorizer
  readonly readBearer: BearerReader
}

/** Fills in the status of a review object, which is never stored. */
type Review = (asked: JsonObject, requester: ReviewContext) => JsonObject | Promise<JsonObject>

const ALL = { apiGroups: ['*'], resources: ['*'], verbs: ['*'] }
const ANY: Action = {
  type: 'resource',
  verb: '*',
  group: '*',
  resource: '*',
  subresource: '',
  namespace: '',
  name: '',
}
const REVIEWS = ['selfsubjectreviews', 'selfsubjectaccessreviews', 'selfsubjectrulesreviews']
const OF_ALL = {
  resourceRules: [
    {
      apiGroups: ['authentication.k8s.io', 'authorization.k8s.io'],
      resources: REVIEWS,
      verbs: ['create'],
    },
  ],
  nonResourceRules: [
    {
      nonResourceURLs: ['/api', '/api/*', '/apis', '/apis/*', '/openapi/*', '/version'],
      verbs: ['get'],
    },
  ],
}

function deedIn(spec: JsonObject): Action {
  const path = partOf(spec, 'nonResourceAttributes')
  if (isObject(spec['nonResourceAttributes'])) {
    return { type: 'path', verb: textIn(path, 'verb'), path: textIn(path, 'path') }
  }
  const asked = partOf(spec, 'resourceAttributes')
  const text = (name: string): string => textIn(asked, name)
  return {
    type: 'resource',
    verb: text('verb'),
    group: text('group'),
    resource: text('resource'),
    subresource: text('subresource'),
    namespace: text('namespace'),
    name: text('name'),
  }
}

function access(allowed: boolean): JsonObject {
  return allowed
    ? { allowed }
    : {
        allowed,
        reason: 'only the group system:masters is authorized; RBAC is not implemented yet',
      }
}

const another: Review = (asked, { allows }) => {
  const spec = partOf(asked, 'spec')
  const user = { name: textIn(spec, 'user'), groups: textsOf(spec['groups']) }
  return { ...asked, status: access(allows(user, deedIn(spec)).isAllowed) }
}

/** By kind. */
export const reviews: Readonly<Record<string, Review>> = {
  SelfSubjectReview: (asked, { user }) => ({ ...asked, status: { userInfo: userInfo(user) } }),
  SelfSubjectAccessReview: (asked, { user, allows }) => {
    return { ...asked, status: access(allows(user, deedIn(partOf(asked, 'spec'))).isAllowed) }
  },
  SelfSubjectRulesReview: (asked, { user, allows }) => {
    const rules = allows(user, ANY).isAllowed
      ? { resourceRules: [ALL], nonResourceRules: [{ nonResourceURLs: ['*'], verbs: ['*'] }] }
      : OF_ALL
    return { ...asked, status: { ...rules, incomplete: false } }
  },
  SubjectAccessReview: another,
  LocalSubjectAccessReview: another,
  TokenReview: async (asked, { readBearer }) => {
    const spec = partOf(asked, 'spec')
    const audiences = textsOf(spec['audiences'])
    const known = await readBearer(
      textIn(spec, 'token'),
      audiences.length === 0 ? [ISSUER] : audiences,
    )
    const status =
      known === undefined
        ? { authenticated: false, error: 'invalid bearer token' }
        : { authenticated: true, user: userInfo(known.user), audiences: known.audiences }
    return { ...asked, status }
  },
}
