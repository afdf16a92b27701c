// Reaches the cluster as this machine's kubelet, which both the old API and Keelson's accept.
import { X509Certificate } from 'node:crypto'
import { NODE_USER_PREFIX } from '../../kube/api/objects/credentials/signing-requests.ts'
import { textIn } from '../../kube/api/json.ts'
import { splitKubeletVersion } from '../../kube/api/version.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { commandClient } from '../layout/discovery.ts'
import { urlOf } from '../layout/machine.ts'
import type { TakeoverSourceMachine, TakeoverServerAddress } from './old-machine.ts'

/** The node of this machine, and its way to the API. */
export interface TakeoverNodeAccess {
  readonly name: string
  readonly access: ApiServerConnectionConfig
  readonly client: KubeClient
}

/** With `server`, the access leads to that machine's API instead of the usual one. */
export async function nodeAccessOf(
  { kubeconfig, url }: TakeoverSourceMachine,
  server?: TakeoverServerAddress,
): Promise<TakeoverNodeAccess> {
  const loaded = await loadKubeconfig({ file: kubeconfig, env: {} })
  const access = { ...loaded, url: server ? urlOf(server.ip, 'api') : (url ?? loaded.url) }
  const { cert } = (await access.credentials?.get()) ?? {}
  const subject = cert === undefined ? '' : new X509Certificate(cert).subject
  const [, user = ''] = /^CN=(.*)$/m.exec(subject) ?? []
  if (!user.startsWith(NODE_USER_PREFIX)) {
    throw new Error(`${kubeconfig} has no certificate of a node, so the layout is unknown`)
  }
  return { name: user.slice(NODE_USER_PREFIX.length), access, client: commandClient(access) }
}

/** The machine with the first of its URLs at which an API server answers, if one does. */
export async function withWorkingUrl(old: TakeoverSourceMachine): Promise<TakeoverSourceMachine> {
  const { url: usual, otherUrls = [] } = old
  for (const url of otherUrls.length > 0 ? [usual, ...otherUrls] : []) {
    const { client } = await nodeAccessOf({ ...old, url })
    if ((await apiOwner(client)) !== 'none') return { ...old, url }
  }
  return old
}

/** Whose API server answers now. */
export async function apiOwner(client: KubeClient): Promise<'keelson' | 'old' | 'none'> {
  return client.api.call('GET', '/version').then(
    (version) => (isKeelson(textIn(version, 'gitVersion')) ? 'keelson' : 'old'),
    // k3s renews an expired certificate only when its agent starts.
    (error: unknown) => (hasStatus(error, 401) ? 'old' : 'none'),
  )
}

/** Whether an API server or a node with this version is Keelson's. */
export function isKeelson(version: string): boolean {
  return splitKubeletVersion(version).kubernetes.endsWith('+keelson')
}
