// The objects that hold a CA or a token, during a rotation.
import { ConfigMap, Namespace, Secret } from '../../kube/api/generated/core.ts'
import {
  BOOTSTRAP_TOKEN_TYPE,
  CLUSTER_INFO,
} from '../../kube/api/objects/credentials/bootstrap-token.ts'
import { isDeleting, keyOf } from '../../kube/api/objects/resource.ts'
import { FORMER_TOKEN } from '../../kube/apiserver/authn/token-dependencies.ts'
import type { TokenSigningKey } from '../../kube/apiserver/authn/token-key.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { keyIdOf } from '../../kube/node/volumes/token.ts'
import { anchorsIn } from '../../rpc/index.ts'
import { clusterInfoText } from '../layout/discovery.ts'

const TOKEN_SECRETS = { fieldSelector: 'type=kubernetes.io/service-account-token' }
const FOR_EXTENSIONS = { namespace: 'kube-system', name: 'extension-apiserver-authentication' }

/** A removed member knows the join tokens, and those for members carry the old keys. */
export async function deleteJoinTokens(client: KubeClient): Promise<number> {
  const selection = { namespace: 'kube-system', fieldSelector: `type=${BOOTSTRAP_TOKEN_TYPE}` }
  const { items } = await client.list(Secret, selection)
  for (const { metadata } of items) await client.delete(Secret, metadata).catch(unlessGone)
  return items.length
}

/** Puts the CAs into `cluster-info`, if a join token has published that. */
export async function updateClusterInfo(client: KubeClient, ca: string): Promise<void> {
  const info = await client.get(ConfigMap, CLUSTER_INFO)
  const [, server] = /server: (\S+)/.exec(info?.data?.['kubeconfig'] ?? '') ?? []
  if (server === undefined) return
  await client.patch(ConfigMap, CLUSTER_INFO, { data: { kubeconfig: clusterInfoText(server, ca) } })
}

/** A line if the controllers have not yet put exactly these CAs into a ConfigMap of theirs. */
export async function unpublished(client: KubeClient, ca: string): Promise<string[]> {
  const namespaces = (await client.list(Namespace)).items.filter((one) => !isDeleting(one))
  const live = new Set(namespaces.map(({ metadata }) => metadata.name))
  const roots = await client.list(ConfigMap, { fieldSelector: 'metadata.name=kube-root-ca.crt' })
  const stale = [...roots.items, await client.get(ConfigMap, FOR_EXTENSIONS)].find((one) => {
    if (one === undefined || !live.has(one.metadata.namespace ?? '')) return false
    return printsOf(one.data?.['ca.crt'] ?? one.data?.['client-ca-file'] ?? '') !== printsOf(ca)
  })
  return stale ? [`the ConfigMap ${keyOf(stale.metadata)}: it is not updated yet`] : []
}

/**
 * Signs the tokens of Secrets with the new key. Each Secret keeps its former token, which so stays
 * valid. Resolves with the Secrets that are immutable, and so keep a token of the old key.
 */
export async function renewTokenSecrets(
  client: KubeClient,
  key: TokenSigningKey,
): Promise<string[]> {
  const immutable: string[] = []
  for (const secret of (await client.list(Secret, TOKEN_SECRETS)).items) {
    const { metadata, data: { token: former = '' } = {} } = secret
    const claims = keyIdOf(atob(former)) === key.id ? undefined : key.verify(atob(former))
    if (claims === undefined) continue
    const data = { token: btoa(key.sign(claims)), [FORMER_TOKEN]: former }
    if (secret.immutable) immutable.push(keyOf(metadata))
    else await client.patch(Secret, metadata, { data }).catch(unlessGone)
  }
  return immutable
}

export async function dropFormerTokens(client: KubeClient): Promise<void> {
  for (const { metadata, data, immutable } of (await client.list(Secret, TOKEN_SECRETS)).items) {
    if (immutable || data?.[FORMER_TOKEN] === undefined) continue
    await client.patch(Secret, metadata, { data: { [FORMER_TOKEN]: null } }).catch(unlessGone)
  }
}

function printsOf(pem: string): string {
  return anchorsIn(pem)
    .map(({ fingerprint256 }) => fingerprint256)
    .toSorted()
    .join()
}

function unlessGone(error: unknown): void {
  if (!hasStatus(error, 404)) throw error
}
