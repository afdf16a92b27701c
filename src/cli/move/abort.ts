import { setTimeout as sleep } from 'node:timers/promises'
import {
  hasCopy,
  isCuttingOver,
  MoveError,
  type EtcdMoveStatus,
} from '../../store/move/protocol.ts'
import { write } from '../printer.ts'
import type { EtcdMoveDataDirFlag } from './flags.ts'
import { EtcdMoveSocketClient, POLL_MS } from './etcd-move-socket-client.ts'
import { printStatus } from './status.ts'

const UNFENCE_MS = 15_000
export const UNFENCED = 'etcd is not fenced, and Keelson serves no client.'
export const STILL_FENCED =
  'etcd may still be fenced: start its members, and Keelson lifts the fence once they answer.'

/** The number of the cut-over that is under way, or else of the next. */
export function currentAttempt({ record }: EtcdMoveStatus): number {
  return (record?.attempt ?? 0) + (isCuttingOver(record) ? 0 : 1)
}

/** `keelson move abort`. */
export async function runAbort(flags: EtcdMoveDataDirFlag): Promise<void> {
  const member = new EtcdMoveSocketClient(flags.dataDir)
  const attempt = currentAttempt(await member.order({ type: 'status' }))
  const { record } = await member.order({ type: 'abort', attempt, reason: 'it was aborted' })
  if (record?.phase === 'open') {
    const remedy = 'to go back, restore etcd from the file of keelson snapshot save --fence'
    throw new MoveError(
      'target',
      `Keelson already serves clients, and may have writes that etcd lacks; ${remedy}`,
    )
  }
  if (hasCopy(record) && !(await untilUnfenced(member, attempt))) {
    throw new MoveError('source', `the cut-over has ended, but ${STILL_FENCED}`)
  }
  const status = await member.status()
  if (status.sourceAlarm !== undefined) {
    const cause = `etcd still refuses writes: ${status.sourceAlarm}`
    throw new MoveError('source', `the cut-over has ended, but ${cause}`)
  }
  if (flags.output === 'simple') return write(`${UNFENCED}\n`)
  await printStatus(status, await member.members(), flags)
}

/** Whether the leader soon sees etcd without the fence of a cut-over that has ended. */
export async function untilUnfenced(
  member: EtcdMoveSocketClient,
  attempt: number,
): Promise<boolean> {
  const end = performance.now() + UNFENCE_MS
  while (performance.now() < end) {
    const { unfencedAttempt = -1 } = await member.order({ type: 'status' })
    if (unfencedAttempt >= attempt) return true
    await sleep(POLL_MS)
  }
  return false
}
