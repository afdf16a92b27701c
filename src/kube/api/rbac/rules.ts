import type { PolicyRule } from '../generated/rbac.ts'

/** The API group of roles and bindings. */
export const RBAC_GROUP = 'rbac.authorization.k8s.io'

/** Whether a rule's verbs or API groups include `value`. */
export function includesOrAll(values: readonly string[] | undefined, value: string): boolean {
  return values !== undefined && (values.includes(value) || values.includes('*'))
}

/** Whether a rule names a resource. A subresource is `pods/log`, or has `*` for `pods`. */
export function namesResource(rule: PolicyRule, resource: string, subresource: string): boolean {
  if (subresource === '') return includesOrAll(rule.resources, resource)
  if (includesOrAll(rule.resources, `${resource}/${subresource}`)) return true
  return rule.resources?.includes(`*/${subresource}`) === true
}

/** Whether a rule applies to the object `name`. Undefined stands for every name. */
export function namesObject({ resourceNames = [] }: PolicyRule, name: string | undefined): boolean {
  return resourceNames.length === 0 || (name !== undefined && resourceNames.includes(name))
}

/** Whether a rule names a non-resource path. A URL that ends in `*` is a prefix. */
export function namesPath({ nonResourceURLs = [] }: PolicyRule, path: string): boolean {
  return nonResourceURLs.some((url) => {
    let end = url.length
    while (url[end - 1] === '*') end--
    return end === url.length ? url === path : path.startsWith(url.slice(0, end))
  })
}

/** How many permissions a rule grants, which is the most that `uncoveredRules` makes of it. */
export function permissionCount(rule: PolicyRule): number {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule
  const objects = apiGroups.length * resources.length * Math.max(resourceNames.length, 1)
  return verbs.length * (objects + nonResourceURLs.length)
}

/** The permissions of `wanted` that `held` lacks, each as a rule with one verb and one target. */
export function uncoveredRules(
  held: readonly PolicyRule[],
  wanted: readonly PolicyRule[],
): readonly PolicyRule[] {
  return wanted.flatMap((rule) => [...uncoveredResources(held, rule), ...uncoveredUrls(held, rule)])
}

function* uncoveredResources(held: readonly PolicyRule[], rule: PolicyRule): Generator<PolicyRule> {
  const names = rule.resourceNames?.length ? rule.resourceNames : [undefined]
  for (const group of rule.apiGroups ?? []) {
    const ofGroup = held.filter(({ apiGroups }) => includesOrAll(apiGroups, group))
    for (const path of rule.resources ?? []) {
      const slash = path.indexOf('/')
      const ofAll = slash < 0 ? '*' : `*${path.slice(slash)}`
      const ofResource = ofGroup.filter(({ resources = [] }) => {
        return includesOrAll(resources, path) || resources.includes(ofAll)
      })
      for (const verb of rule.verbs) {
        const ofVerb = ofResource.filter(({ verbs }) => includesOrAll(verbs, verb))
        const missing = { verbs: [verb], apiGroups: [group], resources: [path] }
        for (const name of names) {
          if (ofVerb.some((one) => namesObject(one, name))) continue
          yield name === undefined ? missing : { ...missing, resourceNames: [name] }
        }
      }
    }
  }
}

function* uncoveredUrls(held: readonly PolicyRule[], rule: PolicyRule): Generator<PolicyRule> {
  for (const url of rule.nonResourceURLs ?? []) {
    const ofUrl = held.filter((one) => namesPath(one, url))
    for (const verb of rule.verbs) {
      if (ofUrl.some(({ verbs }) => includesOrAll(verbs, verb))) continue
      yield { verbs: [verb], nonResourceURLs: [url] }
    }
  }
}
