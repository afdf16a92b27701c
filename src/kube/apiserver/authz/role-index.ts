import type { PolicyRule } from '../../api/generated/rbac.ts'
import type { AuthzAction, AuthzResourceAction } from './action.ts'

/** The term of rules for non-resource URLs. Those of resources and names have a prefix. */
const URLS = ''

/** The rules of each role by its storage path, and the roles by what their rules are about. */
export class RoleIndex {
  readonly #rules = new Map<string, readonly PolicyRule[]>()
  readonly #byTerm = new Map<string, Set<string>>()

  /** Undefined if there is no such role. */
  rulesAt(path: string): readonly PolicyRule[] | undefined {
    return this.#rules.get(path)
  }

  /** Adds, replaces or, without rules, removes a role. */
  set(path: string, rules: readonly PolicyRule[] | undefined): void {
    for (const term of this.#rules.get(path)?.flatMap(termsOf) ?? []) {
      const roles = this.#byTerm.get(term)
      if (roles?.delete(path) === true && roles.size === 0) this.#byTerm.delete(term)
    }
    if (rules === undefined) return void this.#rules.delete(path)
    this.#rules.set(path, rules)
    for (const term of rules.flatMap(termsOf)) {
      this.#byTerm.getOrInsertComputed(term, () => new Set<string>()).add(path)
    }
  }

  /** Sets of paths that include every role that allows the action, and some that do not. */
  candidatesFor(action: AuthzAction): readonly ReadonlySet<string>[] {
    const terms = action.type === 'path' ? [URLS] : termsFor(action)
    return terms.map((term) => this.#byTerm.get(term)).filter((roles) => roles !== undefined)
  }
}

function termsFor({ resource, subresource, name }: AuthzResourceAction): readonly string[] {
  if (subresource === '') return [`n${name}`, 'r*', `r${resource}`]
  return [`n${name}`, 'r*', `r${resource}/${subresource}`, `r*/${subresource}`]
}

/** A rule with names is found by these alone, so that its terms do not multiply. */
function termsOf({
  resources = [],
  resourceNames = [],
  nonResourceURLs = [],
}: PolicyRule): string[] {
  const terms =
    resourceNames.length > 0
      ? resourceNames.map((name) => `n${name}`)
      : resources.map((resource) => `r${resource}`)
  return nonResourceURLs.length > 0 ? [...terms, URLS] : terms
}
