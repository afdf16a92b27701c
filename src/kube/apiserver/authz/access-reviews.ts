import type { JsonObject } from '../../../proto/index.ts'
import { isObject, objectsOf, partOf, textIn, textsOf } from '../../api/json.ts'
import type { Requirement } from '../../api/selector.ts'
import { ApiError, invalid } from '../api-error.ts'
import type { User } from '../authn/user.ts'
import { accessReviewProblems } from './review-problems.ts'
import { resourceAction, selectorsOf, type Action } from './action.ts'
import type { Authorization } from './escalation.ts'
import { heldRules } from './rbac.ts'

/** Who asks for a review, and where. */
export interface Reviewer extends Authorization {
  readonly user: User
  /** The namespace in the URL. */
  readonly namespace: string
}

const OPERATORS = new Map<string, Requirement['operator']>([
  ['In', 'in'],
  ['NotIn', 'notIn'],
  ['Exists', 'exists'],
  ['DoesNotExist', 'missing'],
])

/** Answers a SubjectAccessReview, or its `Self` or `Local` form. Throws `ApiError`. */
export function reviewAccess(review: JsonObject, reviewer: Reviewer): JsonObject {
  const kind = textIn(review, 'kind')
  const causes = accessReviewProblems(review, reviewer.namespace)
  if (causes.length > 0) throw invalid({ group: 'authorization.k8s.io', kind }, '', causes)
  const spec = partOf(review, 'spec')
  const user = kind === 'SelfSubjectAccessReview' ? reviewer.user : userIn(spec)
  const { isAllowed, reason } = reviewer.authorize(user, actionIn(spec))
  return { ...review, status: { allowed: isAllowed, ...(reason === '' ? {} : { reason }) } }
}

/** Answers a SelfSubjectRulesReview with the rules of the user's bindings. Throws `ApiError`. */
export function reviewRules(review: JsonObject, { user, policy }: Reviewer): JsonObject {
  const namespace = textIn(partOf(review, 'spec'), 'namespace')
  if (namespace === '') throw new ApiError('BadRequest', 'no namespace on request')
  const { rules, error } = heldRules(policy.index, user, namespace)
  // The Node authorizer's decisions cannot be listed as rules.
  const isNode = user.name.startsWith('system:node:') && user.groups.includes('system:nodes')
  const errors = [isNode ? 'node authorizer does not support user rule resolution' : '', error]
  const evaluationError = isNode && error !== '' ? `[${errors.join(', ')}]` : errors.join('')
  const status = {
    resourceRules: rules.filter(({ resources = [] }) => resources.length > 0),
    nonResourceRules: rules.filter(({ nonResourceURLs = [] }) => nonResourceURLs.length > 0),
    incomplete: isNode,
    ...(evaluationError === '' ? {} : { evaluationError }),
  }
  return { ...review, spec: {}, status: status as unknown as JsonObject }
}

function userIn(spec: JsonObject): User {
  const extra = Object.entries(partOf(spec, 'extra')).map(([key, all]) => [key, textsOf(all)])
  return {
    name: textIn(spec, 'user'),
    groups: textsOf(spec['groups']),
    uid: textIn(spec, 'uid'),
    extra: Object.fromEntries(extra) as Record<string, readonly string[]>,
  }
}

function actionIn(spec: JsonObject): Action {
  const url = spec['nonResourceAttributes']
  if (isObject(url)) return { type: 'path', verb: textIn(url, 'verb'), path: textIn(url, 'path') }
  const asked = partOf(spec, 'resourceAttributes')
  const byField = partOf(asked, 'fieldSelector')
  const byLabel = partOf(asked, 'labelSelector')
  const raw = selectorsOf(textIn(byField, 'rawSelector'), textIn(byLabel, 'rawSelector'))
  return resourceAction({
    verb: textIn(asked, 'verb'),
    group: textIn(asked, 'group'),
    resource: textIn(asked, 'resource'),
    subresource: textIn(asked, 'subresource'),
    namespace: textIn(asked, 'namespace'),
    name: textIn(asked, 'name'),
    fieldSelector: [...raw.fieldSelector, ...requirementsIn(byField)],
    labelSelector: [...raw.labelSelector, ...requirementsIn(byLabel)],
  })
}

/** A requirement with an unknown operator is left out, which can only widen the question. */
function requirementsIn(selector: JsonObject): readonly Requirement[] {
  return objectsOf(selector['requirements']).flatMap((one) => {
    const operator = OPERATORS.get(textIn(one, 'operator'))
    const values = textsOf(one['values'])
    return operator === undefined ? [] : [{ key: textIn(one, 'key'), operator, values }]
  })
}
