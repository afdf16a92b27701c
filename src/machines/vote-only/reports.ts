// What a vote-only member tells the cluster, where other machines annotate their Nodes.
import { showId, unlessThrown } from '../../base/index.ts'
import type { MemberInfo } from '../../client/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { VOTERS } from '../../kube/api/objects/credentials/machines.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import type { CaRotationReport } from '../certificates/order.ts'

/** The state of a vote-only member's certificates, and its version of Keelson. */
export interface VoteOnlyMemberReport extends CaRotationReport {
  readonly version: string
}

/** The reports of those `members` that only vote, by name. */
export async function readVoters(
  client: KubeClient,
  members: readonly MemberInfo[],
): Promise<ReadonlyMap<string, VoteOnlyMemberReport>> {
  const data = (await client.get(ConfigMap, VOTERS))?.data ?? {}
  return new Map(
    members.flatMap(({ id, name }) => {
      const report = unlessThrown(
        () => JSON.parse(data[showId(id)] ?? '') as VoteOnlyMemberReport | null,
      )
      return report ? [[name, report] as const] : []
    }),
  )
}

export async function publishVoter(
  client: KubeClient,
  id: bigint,
  report: VoteOnlyMemberReport,
): Promise<void> {
  const data = { [showId(id)]: JSON.stringify(report) }
  await client.apply(ConfigMap, { metadata: VOTERS, data }, `keelson-${showId(id)}`)
}

/** Does nothing for any other member. */
export async function forgetVoter(client: KubeClient, id: bigint): Promise<void> {
  await client
    .patch(ConfigMap, VOTERS, { data: { [showId(id)]: null } })
    .catch((error: unknown) => {
      if (!hasStatus(error, 404)) throw error
    })
}
