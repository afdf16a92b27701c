import type { Client, MemberStatus } from '../../client/index.ts'
import type { LocalCluster, MemberProcess } from '../../store/process/local-cluster/index.ts'
import { LOOK_TIMEOUT_MS } from './limits.ts'

/** Each member's status, in member order. Undefined for a member that does not respond. */
export async function memberStatuses(
  cluster: LocalCluster,
  client: Client,
  timeoutMs = LOOK_TIMEOUT_MS,
): Promise<readonly (MemberStatus | undefined)[]> {
  return Promise.all(cluster.members.map((member) => memberStatus(member, client, timeoutMs)))
}

/** One member's status, or undefined if it does not respond. */
export async function memberStatus(
  { spec, pid, paused }: MemberProcess,
  client: Client,
  timeoutMs = LOOK_TIMEOUT_MS,
): Promise<MemberStatus | undefined> {
  if (pid === undefined || paused) return undefined
  return client.status(spec.client, { timeoutMs }).catch(() => undefined)
}

/** The index of the member that claims leadership in the highest term. */
export function leaderOf(statuses: readonly (MemberStatus | undefined)[]): number | undefined {
  let leader: number | undefined
  for (const [at, status] of statuses.entries()) {
    if (status?.isLeader !== true) continue
    const best = leader === undefined ? undefined : statuses[leader]
    if (best === undefined || status.raftTerm > best.raftTerm) leader = at
  }
  return leader
}
