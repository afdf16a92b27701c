import { crc32c, sleep, type Clock } from '../../../base/index.ts'
import { HistoryHasher, type HistoryHash, type MvccStore } from '../../state/mvcc/index.ts'
import { MemberError, type Caller } from '../api.ts'
import type { OpenedStateMachine } from '../disk/state.ts'

/** Hashing works in short slices with pauses, because it is less urgent than a put. */
const SLICE_MS = 1
const PAUSE_MS = 2

/**
 * Hashes history up to `revision` (0 for all) in slices, as etcd's HashKV does. `store` returns the
 * current store. Throws MvccError `compacted` or `futureRevision`, and MemberError `leaderChanged`
 * if a snapshot replaces the store meanwhile.
 */
export async function hashHistory(
  clock: Clock,
  store: () => MvccStore | undefined,
  revision: number,
  caller: Caller,
): Promise<HistoryHash> {
  const hashed = store()
  if (hashed === undefined) throw new MemberError('stopped', 'the member is stopping')
  const hasher = new HistoryHasher(hashed, revision)
  const pin = hashed.pin(hasher.compactRevision)
  try {
    for (;;) {
      const end = clock.now() + SLICE_MS
      let more = true
      while (more && clock.now() < end) more = hasher.step()
      if (!more) return hasher.result
      await sleep(clock, PAUSE_MS)
      if (caller.aborted) throw new MemberError('cancelled', 'the caller cancelled the request')
      if (store() !== hashed) {
        throw new MemberError('leaderChanged', 'the state was replaced or closed during hashing')
      }
    }
  } finally {
    pin.release()
  }
}

/**
 * Hashes every record of the state store. As with etcd, members with equal data may return
 * different hashes, because each member splits history into pages differently.
 */
export async function hashState({ backend }: OpenedStateMachine): Promise<number> {
  const pinned = await backend.snapshot()
  try {
    let hash = 0
    for await (const slice of pinned.scan({})) {
      for (const [key, value] of slice) hash = crc32c(value, crc32c(key, hash))
    }
    return hash
  } finally {
    await pinned.close()
  }
}
