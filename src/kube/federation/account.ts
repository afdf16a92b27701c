import { STANDARD_KINDS } from '../addons/federation/kinds.ts'
import { SYSTEM_NAMESPACE } from '../addons/federation/resources.ts'
import { Secret, ServiceAccount } from '../api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding, type PolicyRule } from '../api/generated/rbac.ts'
import { groupVersion } from '../api/kinds.ts'
import { account, parseRules } from '../api/rbac/default-roles/notation.ts'
import { RBAC_GROUP } from '../api/rbac/rules.ts'
import type { KubeClient } from '../client/kube-client.ts'
import { waitFor } from './hub.ts'

/** The field manager of what `join` writes. */
export const JOIN_MANAGER = 'keelson-federation-join'

const VERBS = ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch']

/** The name of a hub's service account, token, role and binding in a member. */
export function accountName(hub: string, cluster: string): string {
  return `keelson-hub-${hub.slice(0, 8)}-${cluster}`
}

/**
 * Creates the hub's service account in a member. Resolves with its token, or with undefined if none
 * is issued in time. The role owns the other objects, so that deleting it removes them all.
 */
export async function createAccount(
  member: KubeClient,
  name: string,
  timeoutMs: number,
): Promise<string | undefined> {
  const { apiVersion, kind } = ClusterRole
  const rules = rulesOf(name)
  const role = await member.apply(ClusterRole, { metadata: { name }, rules }, JOIN_MANAGER)
  const owned = { name, ownerReferences: [{ apiVersion, kind, name, uid: role.metadata.uid }] }
  const metadata = { ...owned, namespace: SYSTEM_NAMESPACE.name }
  await member.apply(ServiceAccount, { metadata }, JOIN_MANAGER)
  const roleRef = { apiGroup: RBAC_GROUP, kind, name }
  const binding = { metadata: owned, roleRef, subjects: [account(name)] }
  await member.apply(ClusterRoleBinding, binding, JOIN_MANAGER)
  // Unlike a requested token, that of a Secret does not expire while the hub is down.
  const annotations = { 'kubernetes.io/service-account.name': name }
  const type = 'kubernetes.io/service-account-token'
  const token = await waitFor(timeoutMs, async () => {
    // The token controller deletes a Secret whose account it has not seen yet.
    const secret = { metadata: { ...metadata, annotations }, type }
    return (await member.apply(Secret, secret, JOIN_MANAGER)).data?.['token']
  })
  return token && Buffer.from(token, 'base64').toString()
}

function rulesOf(name: string): readonly PolicyRule[] {
  return [
    ...STANDARD_KINDS.map(({ apiVersion, plural }) => {
      return { verbs: VERBS, apiGroups: [groupVersion(apiVersion).group], resources: [plural] }
    }),
    ...parseRules(`create get list watch on namespaces; get at /version;
      delete on clusterroles in ${RBAC_GROUP} named ${name}`),
  ]
}
