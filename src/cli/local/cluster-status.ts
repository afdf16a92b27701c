import { printable } from '../../base/index.ts'
import type { MemberStatus } from '../../client/index.ts'
import { roleText } from '../ctl/index.ts'
import { showId } from '../flags/read-argument.ts'
import { openClient } from '../open-client.ts'
import { colors, type View } from '../printer.ts'
import type { LocalMember } from './member-pid.ts'
import type { NodeView } from './node-names.ts'

const STATUS_TIMEOUT_MS = 1000

/** A member and its status, which is undefined if it does not answer. */
export interface MemberView {
  readonly member: LocalMember
  readonly status: MemberStatus | undefined
}

/** The member's Raft term; 0 if it does not answer. */
export function termOf({ status }: MemberView): number {
  return status?.raftTerm ?? 0
}

/** Asks each running member for its status. */
export async function lookAt(members: readonly LocalMember[]): Promise<readonly MemberView[]> {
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

/** The output of `keelson cluster status`. */
export function statusView(views: readonly MemberView[], nodes: readonly NodeView[]): View {
  const nodeRows = nodes.map(({ name, ip, state }) => {
    return [
      name,
      '-',
      state === 'ready' ? state : colors.red(state),
      'node',
      '-',
      '-',
      '-',
      ip,
      '-',
    ]
  })
  return {
    json: { members: views.map(viewJson), ...(nodes.length > 0 && { nodes }) },
    head: ['member', 'pid', 'state', 'role', 'term', 'index', 'revision', 'clients', 'metrics'],
    rows: views
      .map(({ member, status }) => [
        member.name,
        member.state === 'stopped' ? '-' : String(member.pid),
        member.state === 'running' ? member.state : colors.red(member.state),
        status === undefined ? '-' : roleText(status, colors.isColorSupported),
        ...[status?.raftTerm, status?.raftIndex, status?.revision].map((value) =>
          String(value ?? '-'),
        ),
        printable(member.client),
        printable(member.metrics),
      ])
      .concat(nodeRows),
  }
}

function viewJson({ member, status }: MemberView): object {
  if (status === undefined) return member
  const { raftTerm: term, raftIndex: index, revision, isLeader } = status
  return { ...member, id: showId(status.memberId), isLeader, term, index, revision }
}
