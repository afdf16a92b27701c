import { printable } from '../../base/index.ts'
import {
  CREDENTIALS_TYPE,
  credentialsData,
  credentialsName,
} from '../addons/federation/credentials.ts'
import { MemberCluster } from '../addons/federation/resources.ts'
import { Secret } from '../api/generated/core.ts'
import { conditionOf, isTrue } from '../api/objects/conditions.ts'
import { isDeleting } from '../api/objects/resource.ts'
import type { ApiServerConnectionConfig } from '../client/access.ts'
import type { KubeClient } from '../client/kube-client.ts'
import { loadKubeconfig } from '../client/kubeconfig/index.ts'
import type { ClusterSelectionFlags } from '../control-plane/process/remote-deps.ts'
import { accountName, createAccount, JOIN_MANAGER } from './account.ts'
import {
  clientOf,
  clusterId,
  failureOf,
  openHub,
  TIMEOUT_MS,
  waitFor,
  type FederationHubFlags,
} from './hub.ts'

/** The flags of `keelson federation join`. */
export interface FederationJoinFlags extends FederationHubFlags, ClusterSelectionFlags {
  readonly label?: Readonly<Record<string, string>>
  readonly server?: string
}

/** `keelson federation join`. It can be repeated, to change the labels or the address. */
export async function joinHub(name: string, flags: FederationJoinFlags) {
  const { timeout = TIMEOUT_MS } = flags
  const access = await memberAccess(flags)
  const member = clientOf(access, timeout)
  const inMember = (error: unknown): never => {
    throw failureOf('the joining cluster', access, error)
  }
  const id = await clusterId(member).catch(inMember)
  const hub = await openHub(flags)
  checkIsNew(name, id, hub.clusters)
  const account = accountName(await clusterId(hub.client), name)
  const token = await createAccount(member, account, timeout).catch(inMember)
  if (token === undefined) {
    throw new Error(`${access.url} has issued no token; is its controller manager running?`)
  }
  const server = flags.server ?? access.url
  const data = credentialsData({ ...access, url: server }, token)
  const labels =
    flags.label ?? hub.clusters.find((one) => one.metadata.name === name)?.metadata.labels
  await register(hub.client, { metadata: { name, labels }, spec: { id } }, data)
  const { version } = await whenReached(hub.client, name, server, timeout)
  return { name, server, version }
}

async function memberAccess({
  kubeconfig: file,
  context,
}: FederationJoinFlags): Promise<ApiServerConnectionConfig> {
  const access = await loadKubeconfig({ file, context, env: process.env })
  if (access.url.startsWith('https:') && access.skipsVerification !== true) return access
  const advice = 'the kubeconfig needs an https URL, and no insecure-skip-tls-verify'
  throw new Error(`the hub sends its token only to a server that it can verify; ${advice}`)
}

function checkIsNew(name: string, id: string, clusters: readonly MemberCluster[]): void {
  for (const cluster of clusters) {
    const { metadata, spec } = cluster
    const hasName = metadata.name === name
    if (spec.id === id && !hasName)
      throw new Error(`this cluster has already joined as ${metadata.name}`)
    if (hasName && isDeleting(cluster))
      throw new Error(
        `the cluster ${name} is still leaving the federation; try again when it has left`,
      )
    if (hasName && (spec.id ?? id) !== id) {
      const advice = `choose another name, or run keelson federation remove ${name}`
      throw new Error(`another cluster has joined as ${name}; ${advice}`)
    }
  }
}

/** The Secret comes first, so that the hub never reports it as missing, and then gets its owner. */
async function register(
  hub: KubeClient,
  cluster: Parameters<typeof hub.apply<MemberCluster>>[1],
  data: Record<string, string>,
): Promise<void> {
  const { name } = cluster.metadata
  const secret = { metadata: credentialsName(name), type: CREDENTIALS_TYPE, data }
  await hub.apply(Secret, secret, JOIN_MANAGER)
  const { apiVersion, kind, metadata } = await hub.apply(MemberCluster, cluster, JOIN_MANAGER)
  const ownerReferences = [{ apiVersion, kind, name, uid: metadata.uid }]
  await hub.patch(Secret, secret.metadata, { metadata: { ownerReferences } })
}

async function whenReached(
  hub: KubeClient,
  name: string,
  server: string,
  timeoutMs: number,
): Promise<NonNullable<MemberCluster['status']>> {
  let why = 'the hub has not tried to connect yet'
  const reached = await waitFor(timeoutMs, async () => {
    const { status } = (await hub.get(MemberCluster, { name })) ?? {}
    if (status?.server !== server) return undefined
    why = conditionOf(status.conditions, 'Ready')?.message ?? why
    return isTrue(status.conditions, 'Ready') ? status : undefined
  })
  if (reached !== undefined) return reached
  const problem = `${name} is registered, but the hub cannot reach ${server}: ${printable(why)}`
  throw new Error(`${problem}; join again with another --server, or leave with --keep-copies`)
}
