import { errorText, printable, sleep } from '../../base/index.ts'
import { MemberCluster, SYSTEM_NAMESPACE } from '../../kube/addons/federation/resources.ts'
import { Lease } from '../../kube/api/generated/coordination.ts'
import { Namespace } from '../../kube/api/generated/core.ts'
import { textIn } from '../../kube/api/json.ts'
import type { ApiAccess } from '../../kube/client/access.ts'
import { ApiClient, ApiRefusal } from '../../kube/client/api-client.ts'
import { httpTransport } from '../../kube/client/http/http-transport.ts'
import { hasStatus, KubeClient } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { realClock } from '../../member/real-world/index.ts'
import type { OutputForm } from '../printer.ts'

/** The default of `--timeout`. */
export const TIMEOUT_MS = 30_000
const CALL_MS = 10_000
const POLL_MS = 100
/** The first request starts a hub's controllers, which then take their Lease and install CRDs. */
const INSTALL_MS = 20_000
const CONTROLLERS_LEASE = { namespace: SYSTEM_NAMESPACE.name, name: 'keelson-controllers' }

/** The flags of every subcommand of `keelson federation`. */
export interface HubFlags {
  readonly hubKubeconfig?: string
  readonly hubContext?: string
  readonly output: OutputForm
}

/** A hub that answers, and its members. */
export interface Hub {
  readonly client: KubeClient
  readonly clusters: readonly MemberCluster[]
}

/** Connects to the hub. Rejects if it cannot be reached, or does not offer federation. */
export async function openHub({
  hubKubeconfig: file,
  hubContext: context,
}: HubFlags): Promise<Hub> {
  const access = await loadKubeconfig({ file, context, env: process.env }).catch(
    (cause: unknown) => {
      const text = errorText(cause).replaceAll(/pass --(?=kubeconfig|context)/g, 'pass --hub-')
      throw new Error(`the hub: ${text}`, { cause })
    },
  )
  const client = clientOf(access)
  const listed = await waitFor(INSTALL_MS, () =>
    client.list(MemberCluster).catch(async (error: unknown) => {
      if (!hasStatus(error, 404)) throw failureOf('the hub', access, error)
      return (await mayBeStarting(client)) ? undefined : null
    }),
  )
  if (listed) return { client, clusters: listed.items }
  throw new Error(`${access.url} is no hub; it must be a Keelson started with --addons=federation`)
}

/** Whether a cluster is a Keelson whose controllers have not led for long. Uses its clock alone. */
async function mayBeStarting(client: KubeClient): Promise<boolean> {
  const version = await client.api.call('GET', '/version')
  if (!textIn(version, 'gitVersion').includes('keelson')) return false
  const lease = await client.get(Lease, CONTROLLERS_LEASE).catch(() => undefined)
  const { acquireTime, renewTime } = lease?.spec ?? {}
  return !acquireTime || !renewTime || Date.parse(renewTime) - Date.parse(acquireTime) < INSTALL_MS
}

/** A client that soon gives up on a cluster that does not answer. */
export function clientOf(access: ApiAccess): KubeClient {
  const transport = httpTransport(access, CALL_MS / 2)
  return new KubeClient(
    new ApiClient({ transport, clock: realClock, name: 'keelson', callMs: CALL_MS }),
  )
}

/** The id of a cluster, which is the uid of its `kube-system`. */
export async function clusterId(client: KubeClient): Promise<string> {
  const namespace = await client.get(Namespace, SYSTEM_NAMESPACE)
  if (namespace === undefined) throw new Error('it has no namespace kube-system')
  return namespace.metadata.uid
}

/** An error that says which of the two clusters has failed. */
export function failureOf(subject: string, { url }: ApiAccess, cause: unknown): Error {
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
