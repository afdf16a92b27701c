import type { MemberStatus } from '../../../client/index.ts'
import { openClient } from './open-client.ts'
import type { UpMemberWithProcessState } from '../../../store/process/local-cluster/member-pid.ts'

const STATUS_TIMEOUT_MS = 1000

/** A member and its status, which is undefined if it does not answer. */
export interface UpMemberWithStatus {
  readonly member: UpMemberWithProcessState
  readonly status: MemberStatus | undefined
}

/** The member's Raft term; 0 if it does not answer. */
export function termOf({ status }: UpMemberWithStatus): number {
  return status?.raftTerm ?? 0
}

/** Asks each running member for its status. */
export async function lookAt(
  members: readonly UpMemberWithProcessState[],
): Promise<readonly UpMemberWithStatus[]> {
  const urls = members.map((member) => member.client)
  const client = openClient(urls, STATUS_TIMEOUT_MS)
  try {
    return await Promise.all(
      members.map(async (member) => {
        const asked = member.state === 'running' ? client.status(member.client) : undefined
        return { member, status: await asked?.catch(() => undefined) }
      }),
    )
  } finally {
    client.close()
  }
}
