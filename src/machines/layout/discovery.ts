import { createHash, X509Certificate } from 'node:crypto'
import { errorText, printable } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { CLUSTER_INFO } from '../../kube/api/objects/credentials/bootstrap-token.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { ApiClient, ApiRefusal } from '../../kube/client/api-client.ts'
import type { KubeTransport } from '../../kube/client/transport.ts'
import { httpTransport } from '../../kube/client/http/http-transport.ts'
import { hasStatus, KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'

const CALL_MS = 20_000
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/** A verified API server, and the bootstrap token for it. */
export interface DiscoveredApiServer {
  readonly url: string
  readonly ca: string
  readonly token: string
}

/** A client for the few calls of a command, which gives up sooner than a component's. */
export function commandClient(
  access: ApiServerConnectionConfig,
  transport: KubeTransport = httpTransport(access),
): KubeClient {
  return new KubeClient(
    new ApiClient({ transport, clock: realClock, name: 'keelson', callMs: CALL_MS }),
  )
}

/** Runs requests with a bootstrap token, and explains the server's refusal of it. */
export async function withToken<Result>(
  { url, ca, token }: DiscoveredApiServer,
  use: (access: ApiServerConnectionConfig) => Promise<Result>,
): Promise<Result> {
  try {
    return await use({
      url,
      ca,
      credentials: { get: async () => ({ authorization: `Bearer ${token}` }) },
    })
  } catch (cause) {
    if (!hasStatus(cause, 401)) throw cause
    const problem = `the token ${token.slice(0, 6)} has expired, was deleted, or is mistyped`
    throw new Error(`${problem}; create another with keelson token create`, { cause })
  }
}

/** kubeadm's hash of a CA: that of its public key, which stays if the CA is signed again. */
export function caHashOf(pem: string): string {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' })
  return `sha256:${createHash('sha256').update(key).digest('hex')}`
}

/** Whether any certificate of a PEM text has this hash. */
export function hasCa(pem: string, hash: string): boolean {
  return (pem.match(CERTIFICATE) ?? []).some((one) => caHashOf(one) === hash)
}

/** The kubeconfig that `cluster-info` publishes. */
export function clusterInfoText(server: string, ca: string): string {
  return [
    'apiVersion: v1',
    'kind: Config',
    'clusters:',
    '- name: ""',
    '  cluster:',
    `    certificate-authority-data: ${Buffer.from(ca).toString('base64')}`,
    `    server: ${server}`,
    '',
  ].join('\n')
}

/** Fetches the CA that has this hash from an API server, to which it sends no credentials. */
export async function discoverCa(url: string, hash: string): Promise<string> {
  const claimed = await publishedCa({ url, skipsVerification: true }, hash)
  // Anyone can publish a copy of the CA. Only this request proves that the server belongs to it.
  return publishedCa({ url, ca: claimed }, hash)
}

async function publishedCa(access: ApiServerConnectionConfig, hash: string): Promise<string> {
  const info = await commandClient(access)
    .get(ConfigMap, CLUSTER_INFO)
    .catch((cause: unknown) => {
      if (hasStatus(cause, 401, 403)) return undefined
      const what = cause instanceof ApiRefusal ? 'got an error from' : 'cannot reach'
      const text = `${what} the API server at ${access.url}: ${printable(errorText(cause))}`
      throw new Error(text, { cause })
    })
  const kubeconfig = info?.data?.['kubeconfig'] ?? ''
  const [, data = ''] = /certificate-authority-data: *(\S+)/.exec(kubeconfig) ?? []
  const all = Buffer.from(data, 'base64').toString().match(CERTIFICATE) ?? []
  if (all.length === 0) {
    throw new Error(`${access.url} publishes no CA; run keelson token create on that cluster`)
  }
  // Other certificates in the same text are not covered by the hash.
  const found = all.find((pem) => caHashOf(pem) === hash)
  if (found !== undefined) return `${found}\n`
  const advice = 'check the URL and copy the join command again; the token was not sent'
  throw new Error(`the CA of ${access.url} does not match --ca-hash: ${advice}`)
}
