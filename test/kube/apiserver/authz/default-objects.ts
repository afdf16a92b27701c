import {
  ClusterRole,
  ClusterRoleBinding,
  Role,
  RoleBinding,
} from '../../../../src/kube/api/generated/rbac.ts'
import type { KubeClient } from '../../../../src/kube/client/kube-client.ts'

export const DEFAULTS = 'test/kube/apiserver/authz/default-roles.jsonl'

/** All roles and bindings but Keelson's own, without the metadata that differs between clusters. */
export async function policyObjects(client: KubeClient): Promise<readonly object[]> {
  const lists = await Promise.all([
    client.list(ClusterRole),
    client.list(ClusterRoleBinding),
    client.list(Role),
    client.list(RoleBinding),
  ])
  return lists
    .flatMap(({ items }) => [...items])
    .filter(({ metadata }) => !metadata.name.startsWith('keelson:'))
    .map(({ kind, metadata: { name, namespace, labels, annotations }, apiVersion: _, ...rest }) => {
      return { kind, name, ...(namespace ? { namespace } : {}), labels, annotations, ...rest }
    })
}
