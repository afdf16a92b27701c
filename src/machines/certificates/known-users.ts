// The users that a cluster knows of. It keeps no list of them: any signed name is a user.
import { X509Certificate } from 'node:crypto'
import { unlessThrown } from '../../base/index.ts'
import { CertificateSigningRequest } from '../../kube/api/generated/certificates.ts'
import { ClusterRoleBinding, RoleBinding } from '../../kube/api/generated/rbac.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { issuedUsers } from '../layout/issued-users.ts'

/** The users in bindings, in signing requests, and in the kubeconfigs made on this machine. */
export async function knownUsers(
  client: KubeClient,
  dataDir: string,
): Promise<ReadonlySet<string>> {
  // The caller may have the right to revoke and not to list these.
  const none = { items: [] }
  const [roles, clusterRoles, requests] = await Promise.all([
    client.list(RoleBinding).catch(() => none),
    client.list(ClusterRoleBinding).catch(() => none),
    client.list(CertificateSigningRequest).catch(() => none),
  ])
  const bound = [...roles.items, ...clusterRoles.items]
    .flatMap(({ subjects = [] }) => subjects)
    .flatMap(({ kind, name }) => (kind === 'User' ? name : []))
  const signed = requests.items.flatMap(({ status }) => commonNameOf(status?.certificate) ?? [])
  return new Set(['admin', ...bound, ...signed, ...issuedUsers(dataDir)])
}

/** The known users for whose names `name` may be a slip of the fingers. */
export function likelyMeant(name: string, known: ReadonlySet<string>): readonly string[] {
  const slipsMax = name.length > 8 ? 2 : 1
  return [...known].filter((one) => slipsBetween(name.toLowerCase(), one.toLowerCase(), slipsMax))
}

/** Whether at most `max` added, dropped, changed or swapped characters make `a` into `b`. */
function slipsBetween(a: string, b: string, max: number): boolean {
  if (a === b) return true
  if (max === 0) return false
  let at = 0
  while (a[at] === b[at]) at++
  const isSwap = a[at] === b[at + 1] && a[at + 1] === b[at]
  const skips = [[1, 0], [0, 1], [1, 1], ...(isSwap ? [[2, 2]] : [])]
  return skips.some(([x = 0, y = 0]) => slipsBetween(a.slice(at + x), b.slice(at + y), max - 1))
}

function commonNameOf(base64 = ''): string | undefined {
  const certificate = unlessThrown(() => new X509Certificate(Buffer.from(base64, 'base64')))
  return [certificate?.toLegacyObject().subject.CN].flat()[0]
}
