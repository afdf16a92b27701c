import { chance, pick, type Random } from '../../../../src/base/index.ts'
import { partOf } from '../../../../src/kube/api/json.ts'
import { keyOf } from '../../../../src/kube/api/objects/resource.ts'
import type { DefaultRbacObject } from '../../../../src/kube/api/rbac/default-roles/default-policy.ts'
import type { ApiUser } from '../../../../src/kube/apiserver/authn/user.ts'
import { resourceAction, type AuthzAction } from '../../../../src/kube/apiserver/authz/action.ts'
import { RbacPolicyIndex } from '../../../../src/kube/apiserver/authz/rbac-policy-index.ts'
import { heldRules, ruleAllows } from '../../../../src/kube/apiserver/authz/rbac.ts'
import { collectionPath } from '../../../../src/kube/client/kube-client.ts'
import type { Answer } from '../../differential/caller.ts'
import {
  APPLY,
  as,
  AUTHORIZATION,
  codeAndMessage,
  inOrder,
  MERGE,
  nameOf,
  refusalOrAllowed,
  type Case,
} from './cases.ts'
import {
  NAMES,
  NAMESPACES,
  randomBinding,
  randomRole,
  randomRule,
  randomUser,
  VERBS,
} from './random-policy.ts'

const METHODS: Readonly<Record<string, string>> = {
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
}

/** Generates questions about a policy, about half of them near a rule that the user holds. */
export class RandomCases {
  readonly #random: Random
  readonly #index = new RbacPolicyIndex()

  constructor(random: Random, policy: readonly DefaultRbacObject[]) {
    this.#random = random
    for (const { resource, object } of policy) {
      this.#index.set(`${resource.plural}/${keyOf(object.metadata)}`, object)
    }
  }

  /** A SubjectAccessReview, or its local or self form. */
  review(): Case {
    const user = randomUser(this.#random)
    const action = this.#action(user)
    const { type, ...attributes } = action
    const question = {
      [type === 'path' ? 'nonResourceAttributes' : 'resourceAttributes']: attributes,
    }
    const namespace = type === 'path' ? '' : action.namespace
    const isSelf = chance(this.#random, 0.2) && user.name !== 'system:anonymous'
    const isLocal = namespace !== '' && chance(this.#random, 0.3)
    const prefix = isSelf ? 'self' : isLocal ? `namespaces/${namespace}/local` : ''
    // Which of several bindings kube-apiserver names depends on the order of a Go map.
    const isAmbiguous =
      this.#index.grantsOf(user, namespace).filter(({ role }) => {
        return this.#index.roles.rulesAt(role)?.some((rule) => ruleAllows(rule, action))
      }).length > 1
    return {
      title: `may ${nameOf(user)} ${Object.values(attributes).join('|')}`,
      method: 'POST',
      path: `${AUTHORIZATION}/${prefix}subjectaccessreviews`,
      body: { spec: isSelf ? question : { ...question, user: user.name, groups: user.groups } },
      headers: isSelf ? as(user) : {},
      outcome: ({ body }) => {
        const { allowed, reason = '', ...rest } = partOf(body, 'status')
        const why = isAmbiguous ? String(reason).split(' "')[0] : inOrder(reason)
        return [allowed, why, ...Object.entries(rest)]
      },
    }
  }

  /** A real request. Its body or its options are such that it changes nothing. */
  request(): Case {
    const user = randomUser(this.#random)
    const action = this.#action(user)
    const method =
      action.type === 'path' ? action.verb.toUpperCase() : (METHODS[action.verb] ?? 'GET')
    const path = action.type === 'path' ? action.path : urlOf(action)
    const title = `${nameOf(user)} ${method} ${path}`
    const body = method === 'GET' ? undefined : '['
    return { title, method, path, body, headers: as(user), outcome: refusalOrAllowed }
  }

  /** A dry run of a write of a role or a binding, by a member of `writers`. */
  grant(): Case {
    const random = this.#random
    const { name: writer, groups } = randomUser(random)
    const user = { name: writer, groups: ['writers', ...groups] }
    const namespace = chance(random, 0.7) ? pick(random, NAMESPACES) : undefined
    const way = pick(random, ['POST', 'PUT', 'apply', 'merge'])
    const isRole = way === 'merge' || chance(random, 0.5)
    const exists = way === 'merge' || (isRole && way !== 'POST' && chance(random, 0.5))
    const metadata = { name: exists ? 'role-1' : pick(random, ['one', 'two']), namespace }
    const made = isRole ? randomRole(random, metadata, 2) : randomBinding(random, 'one', namespace)
    const { resource } = made
    const { rules: held } = heldRules(this.#index, user, namespace ?? '')
    const own = pick(
      random,
      held.filter(({ resources }) => resources !== undefined),
    )
    const object = isRole && chance(random, 0.4) ? { metadata, rules: [own] } : made.object
    const one = way === 'POST' ? '' : `/${object.metadata.name}`
    const query = `dryRun=All${way === 'apply' ? '&fieldManager=test&force=true' : ''}`
    return {
      title: `${nameOf(user)} ${way} ${resource.kind} ${keyOf(object.metadata)}`,
      method: way === 'POST' || way === 'PUT' ? way : 'PATCH',
      path: `${collectionPath(resource, { namespace })}${one}?${query}`,
      body: { apiVersion: resource.apiVersion, kind: resource.kind, ...object },
      headers: { ...as(user), ...{ apply: APPLY, merge: MERGE }[way] },
      outcome: codeAndMessage,
    }
  }

  /** What `kubectl auth can-i --list` asks. */
  rulesReview(): Case {
    const user = randomUser(this.#random)
    const namespace = pick(this.#random, NAMESPACES)
    return {
      title: `rules of ${nameOf(user)} in ${namespace}`,
      method: 'POST',
      path: `${AUTHORIZATION}/selfsubjectrulesreviews`,
      body: { spec: { namespace } },
      headers: as(user),
      outcome: sortedRules,
    }
  }

  #action(user: ApiUser): AuthzAction {
    const random = this.#random
    const namespace = chance(random, 0.8) ? pick(random, NAMESPACES) : ''
    const near = chance(random, 0.85) ? namespace : pick(random, NAMESPACES)
    const { rules } = heldRules(this.#index, user, near)
    const rule = chance(random, 0.7) ? pick(random, rules) : randomRule(random, true)
    const from = (values: readonly string[] = [], others: readonly string[]): string => {
      const value = pick(random, values.length === 0 || chance(random, 0.1) ? others : values)
      return value.replace('*', () => pick(random, others))
    }
    if (rule.nonResourceURLs !== undefined) {
      const path = from(rule.nonResourceURLs, ['/logs', 's/b', '/x']).replace(/^\/?/, '/')
      const verb = from(rule.verbs, ['get', 'post'])
      return { type: 'path', verb, path: path.replaceAll('//', '/') }
    }
    const named = from(rule.resources, ['pods', 'deployments', 'secrets'])
    const [resource = '', subresource = ''] = named.split('/')
    const name = from(rule.resourceNames, ['', '', ...NAMES])
    const group = from(rule.apiGroups, ['', 'apps'])
    const verb = from(rule.verbs, VERBS)
    return resourceAction({ verb, group, resource, subresource, namespace, name })
  }
}

function urlOf(action: AuthzAction & { type: 'resource' }): string {
  const { verb, group, resource, subresource, namespace, name } = action
  const scope = namespace === '' ? '' : `/namespaces/${namespace}`
  const all = `${group === '' ? '/api' : `/apis/${group}`}/v1${scope}/${resource}`
  const selector = name === '' ? '' : `fieldSelector=metadata.name%3D${name}`
  // The malformed version ends a watch that is allowed.
  if (verb === 'watch') return `${all}?watch=true&resourceVersion=x&${selector}`
  if (verb === 'list' || verb === 'deletecollection') return `${all}?${selector}`
  if (verb === 'create' && subresource === '') return all
  return `${all}/${name || 'one'}${subresource && `/${subresource}`}`
}

function sortedRules(answer: Answer): unknown {
  if (answer.code !== 201) return codeAndMessage(answer)
  const {
    resourceRules,
    nonResourceRules,
    evaluationError = '',
    incomplete,
  } = partOf(answer.body, 'status')
  const texts = [resourceRules, nonResourceRules].flat().map((rule) => {
    return Object.values(rule ?? {}).join(' ')
  })
  return [incomplete, inOrder(evaluationError), ...texts.toSorted()]
}
