import type { PolicyRule, RoleRef, Subject } from '../../api/generated/rbac.ts'
import { compareText } from '../../api/objects/resource.ts'
import type { PolicyObject } from '../../api/rbac/default-roles/default-policy.ts'
import type { User } from '../authn/user.ts'

/** A role that a binding gives to one of its subjects. */
export interface Grant {
  /** The storage path of the binding. */
  readonly binding: string
  readonly roleRef: RoleRef
  /** The storage path of the role. */
  readonly role: string
  /** kube-apiserver's reason for a request that this grant allows. */
  readonly reason: string
  /** The index of the subject in the binding. */
  readonly position: number
}

/** The grants of a user or a group, by namespace. Those of ClusterRoleBindings are under ''. */
type Holdings = Map<string, Set<Grant>>

/** The rules of each role and the grants of each subject. A change costs only its own size. */
export class PolicyIndex {
  readonly #roles = new Map<string, readonly PolicyRule[]>()
  readonly #users = new Map<string, Holdings>()
  readonly #groups = new Map<string, Holdings>()
  /** For each binding, the functions that take its grants out of the index. */
  readonly #revocations = new Map<string, readonly (() => void)[]>()

  /** Adds, replaces or, without an object, removes the role or binding at a storage path. */
  set(path: string, object: PolicyObject | undefined): void {
    for (const revoke of this.#revocations.get(path) ?? []) revoke()
    this.#revocations.delete(path)
    this.#roles.delete(path)
    if (object === undefined) return
    const { metadata, roleRef, subjects = [], rules } = object
    if (roleRef === undefined) return void this.#roles.set(path, rules ?? [])
    const { name, namespace = '' } = metadata
    const role = rolePath(roleRef, namespace)
    const revocations = subjects.map((subject, position) => {
      const reason = reasonOf(name, namespace, roleRef, subject)
      return this.#add(subject, namespace, { binding: path, roleRef, role, reason, position })
    })
    this.#revocations.set(path, revocations)
  }

  /** The rules of the role at a storage path; undefined if there is none. */
  rulesAt(path: string): readonly PolicyRule[] | undefined {
    return this.#roles.get(path)
  }

  /** The first of a user's grants that passes `test`. ClusterRoleBindings come first. */
  find(user: User, namespace: string, test: (grant: Grant) => boolean): Grant | undefined {
    const found = this.#findIn(user, '', test)
    return found ?? (namespace === '' ? undefined : this.#findIn(user, namespace, test))
  }

  /** A user's grants, one for each binding, ordered by storage path. */
  grantsOf(user: User, namespace: string): readonly Grant[] {
    const byBinding = new Map<string, Grant>()
    this.find(user, namespace, (grant) => {
      const first = byBinding.get(grant.binding)?.position ?? Infinity
      if (grant.position < first) byBinding.set(grant.binding, grant)
      return false
    })
    return [...byBinding.values()].toSorted((a, b) => compareText(a.binding, b.binding))
  }

  #findIn(user: User, scope: string, test: (grant: Grant) => boolean): Grant | undefined {
    let found: Grant | undefined
    for (let at = -1; at < user.groups.length; at++) {
      const holdings = at < 0 ? this.#users.get(user.name) : this.#groups.get(user.groups[at] ?? '')
      for (const grant of holdings?.get(scope) ?? NONE) {
        // Of a binding that names the user in several ways, the reason gives the first subject.
        if (found === undefined) found = test(grant) ? grant : undefined
        else if (grant.binding === found.binding && grant.position < found.position) found = grant
        if (found?.position === 0) return found
      }
    }
    return found
  }

  #add(subject: Subject, scope: string, grant: Grant): () => void {
    const holders = subject.kind === 'Group' ? this.#groups : this.#users
    const name =
      subject.kind === 'ServiceAccount'
        ? `system:serviceaccount:${subject.namespace || scope}:${subject.name}`
        : subject.name
    const holdings: Holdings = holders.get(name) ?? new Map()
    const grants = holdings.get(scope) ?? new Set()
    holders.set(name, holdings.set(scope, grants.add(grant)))
    return () => {
      grants.delete(grant)
      if (grants.size === 0) holdings.delete(scope)
      if (holdings.size === 0) holders.delete(name)
    }
  }
}

const NONE: ReadonlySet<Grant> = new Set()

/** The storage path of the role that a binding in `namespace` refers to. */
export function rolePath({ kind, name }: RoleRef, namespace: string): string {
  return kind === 'Role' ? `roles/${namespace}/${name}` : `clusterroles/${name}`
}

function reasonOf(name: string, namespace: string, role: RoleRef, subject: Subject): string {
  const quote = JSON.stringify
  const binding =
    namespace === ''
      ? `ClusterRoleBinding ${quote(name)}`
      : `RoleBinding ${quote(`${name}/${namespace}`)}`
  const isAccount = subject.kind === 'ServiceAccount'
  const holder = isAccount ? `${subject.name}/${subject.namespace || namespace}` : subject.name
  const of = `${role.kind} ${quote(role.name)}`
  return `RBAC: allowed by ${binding} of ${of} to ${subject.kind} ${quote(holder)}`
}
