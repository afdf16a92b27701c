import { DataDirError } from '../member/index.ts'
import type { EtcdMoveService } from '../move/index.ts'
import type { EtcdMoveHost } from '../move/move-target.ts'
import { close, type Supervisor } from '../../os/supervisor/index.ts'

/** Starts a member's part in a move from etcd. Its code is imported only with `--move-from`. */
export async function startMove(
  supervisor: Supervisor,
  host: EtcdMoveHost,
): Promise<EtcdMoveService | undefined> {
  if (host.flags.moveFrom.length === 0) {
    if (!host.member.move.isUnderWay) return undefined
    throw new DataDirError(
      'unfitForMove',
      'this member holds an unfinished move from etcd: start it with --move-from',
    )
  }
  const { EtcdMoveService } = await import('../move/index.ts')
  const start = (signal: AbortSignal): Promise<EtcdMoveService> =>
    EtcdMoveService.start(host, signal)
  return supervisor.start({ name: 'the move from etcd', start, stop: close })
}
