import { bytesToLatin1, EMPTY_BYTES, TimeSlicer } from '../../../base/index.ts'
import type { Caller, Member } from '../../member/index.ts'
import type { KeyWrite, Stamp } from '../../../proto/index.ts'
import { RpcError, type ServiceImplementation } from '../../../rpc/index.ts'
import { oldestPoint, revisionAt } from '../../state/mvcc/index.ts'
import { isRoot } from '../auth/authenticator.ts'
import { checkReader } from '../auth/read-permission.ts'
import { headerOf } from '../header.ts'
import type { EtcdServiceOptions } from '../options.ts'

const WRITES_MAX = 10_000
const NO_STAMP: Stamp = { time: 0, user: '' }

/** Keelson's own service for the times and the authors of revisions. */
export function createPastService(
  member: Member,
  { backupPlace, clock }: Pick<EtcdServiceOptions, 'backupPlace' | 'clock'>,
): ServiceImplementation<'keelson.past.Past'> {
  const slices = new TimeSlicer(clock)
  return {
    Stamps: async ({ writes }, call) => {
      if (writes.length > WRITES_MAX) {
        throw new RpcError('InvalidArgument', `keelson: ask for at most ${WRITES_MAX} stamps`)
      }
      await member.linearizable()
      const stamps: Stamp[] = []
      let sliceEnd = 0
      for (const write of writes) {
        // Each revision may lie in another page, which is then read from the disk.
        if (clock.now() >= sliceEnd) sliceEnd = await slices.next()
        stamps.push(stampOf(member, call, write))
      }
      return { header: headerOf(member, member.store.revision), stamps }
    },

    RevisionAt: async ({ time, agoMs }, call) => {
      await member.linearizable()
      const { store } = member
      const now = member.time()
      return {
        ...revisionAt(store, time === 0 ? now - agoMs : time, now),
        header: headerOf(member, store.revision),
        now,
        oldest: oldestPoint(store),
        compactRevision: Math.max(store.compactRevision, 0),
        backups: isRoot(member, call) ? backupPlace?.() : undefined,
      }
    },
  }
}

function stampOf(member: Member, call: Caller, { key, revision }: KeyWrite): Stamp {
  if (key.length > 0) checkReader(member, call, { key, rangeEnd: EMPTY_BYTES })
  const { store } = member
  const run = revision < store.compactRevision ? undefined : store.stamps.runOf(revision)
  if (run === undefined || run.isUpperBound) return NO_STAMP
  const mayKnowUser = run.user !== '' && store.hasWritten(bytesToLatin1(key), revision)
  return { time: run.time, user: mayKnowUser ? run.user : '' }
}
