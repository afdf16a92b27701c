// Where the console opens. A user with few rights must not begin on a page of refusals.
import { Namespace, Pod } from '../../../kube/api/generated/core.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import type { ConsoleSessionInfo } from '../../protocol/index.ts'
import { call } from '../connection/socket.ts'
import { kubeJson, pathOf } from '../kube/api.ts'
import { objectLink } from '../kube/links.ts'
import { discover } from '../object/discovery.ts'
import { rangeParams } from '../store/keys/readable-range.ts'
import { linkTo } from './router.ts'

const REVIEWS = '/apis/authorization.k8s.io/v1'
/** Each costs a request. */
const NAMESPACES_MAX = 20

/** A view's link, or none for the usual first view, and the namespace to choose. */
export interface FirstView {
  readonly link?: string
  readonly namespace?: string
}

type RuleList = 'verbs' | 'apiGroups' | 'resources' | 'resourceNames'
type AccessRule = Readonly<Partial<Record<RuleList, readonly string[]>>>

/** Finds a view that the user may see. `chosen` is the namespace that is chosen already. */
export async function findFirstView(
  { user, hasKube }: ConsoleSessionInfo,
  chosen: string,
  signal: AbortSignal,
): Promise<FirstView> {
  if (!hasKube) return storeView(user, signal)
  const spec = { resourceAttributes: { verb: 'list', resource: Pod.plural } }
  const { allowed } = await review<{ allowed: boolean }>('SelfSubjectAccessReview', spec, signal)
  if (allowed) return {}
  const kinds = (await discover(signal)).filter((one) => one.isNamespaced && one.isPreferred)
  for (const namespace of await namespacesOf(user, chosen, signal)) {
    const { resourceRules } = await review<{ resourceRules: AccessRule[] | null }>(
      'SelfSubjectRulesReview',
      { namespace },
      signal,
    )
    const view = viewFor(resourceRules ?? [], kinds, namespace)
    if (view !== undefined) return view
  }
  return {}
}

async function storeView(user: string, signal: AbortSignal): Promise<FirstView> {
  const [first, ...others] = (await call('store.readable', { user }, signal)) ?? []
  if (first === undefined) return {}
  return { link: linkTo('keys', others.length === 0 ? rangeParams(first) : {}) }
}

/** The API does not tell a user where it has rights, so these are the places to try. */
async function namespacesOf(user: string, chosen: string, signal: AbortSignal): Promise<string[]> {
  const own = /^system:serviceaccount:([^:]+):/.exec(user)?.[1] ?? ''
  const path = pathOf(Namespace, {}, { limit: NAMESPACES_MAX })
  const { items } = await kubeJson<{ items: KubeObject[] }>(path, { signal }).catch(() => ({
    items: [],
  }))
  const names = [chosen, own, 'default', ...items.map(({ metadata }) => metadata.name)]
  return [...new Set(names)].filter((name) => name !== '')
}

function viewFor(
  rules: readonly AccessRule[],
  kinds: readonly Resource[],
  namespace: string,
): FirstView | undefined {
  const allowing = (verb: string, { apiVersion, plural }: Resource): AccessRule[] => {
    const has = (list: readonly string[] = [], word: string) =>
      list.includes(word) || list.includes('*')
    const group = apiVersion.split('/').at(-2) ?? ''
    return rules.filter(
      (rule) => has(rule.verbs, verb) && has(rule.apiGroups, group) && has(rule.resources, plural),
    )
  }
  const mayList = (kind: Resource) =>
    allowing('list', kind).some((rule) => !rule.resourceNames?.length)
  if (mayList(Pod)) return { namespace }
  const listed = kinds.find(mayList)
  if (listed) {
    return {
      namespace,
      link: linkTo('resources', { apiVersion: listed.apiVersion, kind: listed.kind }),
    }
  }
  for (const kind of kinds) {
    const [name] = allowing('get', kind).flatMap((rule) => rule.resourceNames ?? [])
    if (name !== undefined) return { namespace, link: objectLink(kind, { namespace, name }) }
  }
  return undefined
}

async function review<Status>(kind: string, spec: object, signal: AbortSignal): Promise<Status> {
  const body = { apiVersion: 'authorization.k8s.io/v1', kind, spec }
  const path = `${REVIEWS}/${kind.toLowerCase()}s`
  return (await kubeJson<{ status: Status }>(path, { method: 'POST', body, signal })).status
}
