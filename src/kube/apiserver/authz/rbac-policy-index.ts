import type { RoleRef, Subject } from '../../api/generated/rbac.ts'
import { compareText } from '../../api/objects/resource.ts'
import type { RbacObject } from '../../api/rbac/default-roles/default-policy.ts'
import type { ApiUser } from '../authn/user.ts'
import { RoleIndex } from './role-index.ts'

/** A role that a binding gives to one of its subjects. */
export interface RbacGrant {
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

/** The grants of one subject in one scope, by role and then by binding. */
export type RbacSubjectGrants = ReadonlyMap<string, ReadonlyMap<string, RbacGrant>>

/** By subject, and then by namespace. The grants of ClusterRoleBindings are under ''. */
type RbacGrantsBySubject = Map<string, Map<string, Map<string, Map<string, RbacGrant>>>>

/** The rules of each role and the grants of each subject. A change costs only its own size. */
export class RbacPolicyIndex {
  readonly roles = new RoleIndex()
  readonly #users: RbacGrantsBySubject = new Map()
  readonly #groups: RbacGrantsBySubject = new Map()
  /** For each binding, the functions that take its grants out of the index. */
  readonly #revocations = new Map<string, readonly (() => void)[]>()

  /** Adds, replaces or, without an object, removes the role or binding at a storage path. */
  set(path: string, object: RbacObject | undefined): void {
    for (const revoke of this.#revocations.get(path) ?? []) revoke()
    this.#revocations.delete(path)
    if (object === undefined) return this.roles.set(path, undefined)
    const { metadata, roleRef, subjects = [], rules } = object
    if (roleRef === undefined) return this.roles.set(path, rules ?? [])
    const { name, namespace = '' } = metadata
    const role = rolePath(roleRef, namespace)
    const revocations = subjects.flatMap((subject, position) => {
      const reason = reasonOf(name, namespace, roleRef, subject)
      return this.#add(subject, namespace, { binding: path, roleRef, role, reason, position }) ?? []
    })
    this.#revocations.set(path, revocations)
  }

  /** What the user and each of its groups hold: first in the whole cluster, then in `namespace`. */
  holdingsOf(user: ApiUser, namespace: string): readonly RbacSubjectGrants[] {
    const found: RbacSubjectGrants[] = []
    const holders = [this.#users.get(user.name)]
    for (const group of user.groups) holders.push(this.#groups.get(group))
    for (const scope of namespace === '' ? [''] : ['', namespace]) {
      for (const byScope of holders) {
        const holdings = byScope?.get(scope)
        if (holdings !== undefined) found.push(holdings)
      }
    }
    return found
  }

  /** A user's grants, one for each binding, ordered by storage path. */
  grantsOf(user: ApiUser, namespace: string): readonly RbacGrant[] {
    const all = this.holdingsOf(user, namespace).flatMap((holdings) => [...holdings.values()])
    const byBinding = new Map(all.flatMap((grants) => [...grants]))
    return [...byBinding.values()].toSorted((a, b) => compareText(a.binding, b.binding))
  }

  /** Returns what removes the grant; undefined if the binding has named the subject before. */
  #add(subject: Subject, scope: string, grant: RbacGrant): (() => void) | undefined {
    const holders = subject.kind === 'Group' ? this.#groups : this.#users
    const name =
      subject.kind === 'ServiceAccount'
        ? `system:serviceaccount:${subject.namespace || scope}:${subject.name}`
        : subject.name
    const byScope = inner(holders, name)
    const byRole = inner(byScope, scope)
    const byBinding = inner(byRole, grant.role)
    if (byBinding.has(grant.binding)) return undefined
    byBinding.set(grant.binding, grant)
    return () => {
      byBinding.delete(grant.binding)
      if (byBinding.size === 0) byRole.delete(grant.role)
      if (byRole.size === 0) byScope.delete(scope)
      if (byScope.size === 0) holders.delete(name)
    }
  }
}

/** The map under a key, which is added if it is missing. */
function inner<Value>(outer: Map<string, Map<string, Value>>, key: string): Map<string, Value> {
  return outer.getOrInsertComputed(key, () => new Map<string, Value>())
}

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
