import { errorText, printable, sleep } from '../../base/index.ts'
import { MemberCluster, SYSTEM_NAMESPACE } from '../addons/federation/resources.ts'
import { Namespace } from '../api/generated/core.ts'
import type { ApiServerConnectionConfig } from '../client/access.ts'
import { ApiClient, ApiRefusal } from '../client/api-client.ts'
import { httpTransport } from '../client/http/http-transport.ts'
import { hasStatus, KubeClient } from '../client/kube-client.ts'
import { loadKubeconfig } from '../client/kubeconfig/index.ts'
import { realClock } from '../../os/index.ts'

/** The default of `--timeout`. */
export const TIMEOUT_MS = 30_000
const LEAST_CALL_MS = 10_000
const POLL_MS = 100

/** The flags of every subcommand of `keelson federation`. */
export interface FederationHubFlags {
  readonly hubKubeconfig?: string
  readonly hubContext?: string
  readonly timeout?: number
}

/** A hub that answers, and its members. */
export interface FederationHubConnection {
  readonly client: KubeClient
  readonly clusters: readonly MemberCluster[]
}

/** Connects to the hub. Rejects if it cannot be reached, or does not offer federation. */
export async function openHub({
  hubKubeconfig: file,
  hubContext: context,
  timeout,
}: FederationHubFlags): Promise<FederationHubConnection> {
  const access = await loadKubeconfig({ file, context, env: process.env }).catch(
    (cause: unknown) => {
      const text = errorText(cause).replaceAll(/pass --(?=kubeconfig|context)/g, 'pass --hub-')
      throw new Error(`the hub: ${text}`, { cause })
    },
  )
  const client = clientOf(access, timeout)
  try {
    // A new hub answers this once it has installed its CRDs.
    await client.api.call('GET', '/apis')
    return { client, clusters: (await client.list(MemberCluster)).items }
  } catch (cause) {
    if (!hasStatus(cause, 404)) throw failureOf('the hub', access, cause)
    const text =
      `${access.url} is not a federation hub; ` +
      'a hub is a Keelson cluster started with --addons=federation'
    throw new Error(text, { cause })
  }
}

/** A client that waits for each answer as long as `--timeout` says, since a new hub is slow. */
export function clientOf(access: ApiServerConnectionConfig, timeoutMs = TIMEOUT_MS): KubeClient {
  const callMs = Math.max(timeoutMs, LEAST_CALL_MS)
  const transport = httpTransport(access, callMs / 2)
  return new KubeClient(new ApiClient({ transport, clock: realClock, name: 'keelson', callMs }))
}

/** The id of a cluster, which is the uid of its `kube-system`. */
export async function clusterId(client: KubeClient): Promise<string> {
  const namespace = await client.get(Namespace, SYSTEM_NAMESPACE)
  if (namespace === undefined) throw new Error('it has no namespace kube-system')
  return namespace.metadata.uid
}

/** An error that says which of the two clusters has failed. */
export function failureOf(
  subject: string,
  { url }: ApiServerConnectionConfig,
  cause: unknown,
): Error {
  const what = cause instanceof ApiRefusal ? 'got an error from' : 'cannot reach'
  return new Error(`${what} ${subject} at ${url}: ${printable(errorText(cause))}`, { cause })
}

/** The first result of `read` that is not undefined, or undefined after the timeout. */
export async function waitFor<Value>(
  timeoutMs: number,
  read: () => Promise<Value | undefined>,
): Promise<Value | undefined> {
  for (const end = realClock.now() + timeoutMs; ; await sleep(realClock, POLL_MS)) {
    const value = await read()
    if (value !== undefined || realClock.now() >= end) return value
  }
}
