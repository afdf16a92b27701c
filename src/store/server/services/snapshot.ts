import { ownerOf, writeBackup } from '../../snapshot/index.ts'
import type { Member } from '../../member/index.ts'
import type { ServiceImplementation } from '../../../rpc/index.ts'
import { checkSame } from './long-range.ts'
import type { EtcdServiceOptions } from '../options.ts'
import { STORAGE_VERSION } from '../version.ts'

/** Streams this member's state as a snapshot file in etcd's format. */
export function snapshotHandler(
  member: Member,
  { clock, log }: Pick<EtcdServiceOptions, 'clock' | 'log'>,
): ServiceImplementation<'etcdserverpb.Maintenance'>['Snapshot'] {
  return async (_request, replies, call) => {
    const { store } = member
    const pinned = await member.pinState()
    const begin = clock.now()
    let bytes = 0
    log.info('sending database snapshot to client', { peer: call.peer })
    try {
      const pieces = writeBackup(pinned, ownerOf(member), clock, STORAGE_VERSION, call.signal)
      for await (const { blob, remainingBytes } of pieces) {
        if (call.aborted) return
        bytes += blob.length
        const flowing = replies.send({ remainingBytes, blob, version: STORAGE_VERSION })
        if (!flowing) await replies.drained()
      }
    } catch (error) {
      if (call.aborted && error === call.signal.reason) return
      checkSame(member, store)
      throw error
    } finally {
      await pinned.close()
    }
    const took = `${Math.round(clock.now() - begin)} ms`
    log.info('successfully sent database snapshot to client', { 'total-bytes': bytes, took })
  }
}
