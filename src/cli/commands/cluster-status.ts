import { printable, showId } from '../../base/index.ts'
import type { UpMemberWithStatus } from '../../local/up/control/cluster-status.ts'
import type { UpNodeView } from '../../machines/layout/node-names.ts'
import { roleText } from '../../store/ctl/index.ts'
import { type CommandResultView, styled, HAS_COLORS } from '../printer.ts'

/** The output of `keelson cluster status`. */
export function statusView(
  views: readonly UpMemberWithStatus[],
  nodes: readonly UpNodeView[],
): CommandResultView {
  const nodeRows = nodes.map(({ name, ip, state }) => {
    return [
      name,
      '-',
      state === 'ready' ? state : styled('red', state),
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
        member.state === 'running' ? member.state : styled('red', member.state),
        status === undefined ? '-' : roleText(status, HAS_COLORS),
        ...[status?.raftTerm, status?.raftIndex, status?.revision].map((value) =>
          String(value ?? '-'),
        ),
        printable(member.client),
        printable(member.metrics),
      ])
      .concat(nodeRows),
  }
}

function viewJson({ member, status }: UpMemberWithStatus): object {
  if (status === undefined) return member
  const { raftTerm: term, raftIndex: index, revision, isLeader } = status
  return { ...member, id: showId(status.memberId), isLeader, term, index, revision }
}
