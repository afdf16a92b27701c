// What a member tells the cluster about itself, and what a machine reads before it joins.
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { CLUSTER_INFO } from '../../kube/api/objects/credentials/bootstrap-token.ts'
import { MEMBER_LABEL } from '../../kube/api/objects/credentials/machines.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { commandClient } from './discovery.ts'
import type { MachineMemberRecord } from './machine.ts'
import type { ClusterCidrRanges } from './ranges.ts'

/** The ConfigMap with the keys `pods` and `services`. Tokens may read it. */
export const RANGES = { namespace: CLUSTER_INFO.namespace, name: 'keelson-ranges' } as const

/** Stores the ranges with which a member runs. */
export async function publishRanges(client: KubeClient, ranges: ClusterCidrRanges): Promise<void> {
  await client.apply(ConfigMap, { metadata: RANGES, data: { ...ranges } }, 'keelson')
}

/** Undefined for a cluster that does not publish them, such as one of Keelson 0.2. */
export async function readRanges(
  access: ApiServerConnectionConfig,
): Promise<ClusterCidrRanges | undefined> {
  const stored = await commandClient(access)
    .get(ConfigMap, RANGES)
    .catch((error: unknown) => {
      if (!hasStatus(error, 403)) throw error
    })
  const { pods, services } = stored?.data ?? {}
  return pods === undefined || services === undefined ? undefined : { pods, services }
}

/** Labels a member's Node. Rejects until that exists. */
export async function publishRole(
  client: KubeClient,
  { name }: Pick<MachineMemberRecord, 'name'>,
  labels: Readonly<Record<string, string>> = { [MEMBER_LABEL]: '' },
): Promise<void> {
  await client.patch(Node, { name }, { metadata: { labels } })
}
