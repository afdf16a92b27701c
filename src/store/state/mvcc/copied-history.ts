import { bytesToLatin1, KeyRun } from '../../../base/index.ts'
import type { CopiedHistory, KeyValue } from '../../../proto/generated/messages.ts'
import { followsInHistory, isValidPut } from './history/history-import.ts'
import { NO_LEASE } from './history/key-value-bytes.ts'
import type { HistoryPosition } from './history/history-page.ts'
import type { LeaseKeyAttacher } from './lease-view.ts'
import type { MvccReadView } from './view.ts'

/** Whether the writes are valid, and are the next ones of a store at `revision`. */
export function continues(revision: number, history: CopiedHistory): boolean {
  const { after, compactRevision, writes } = history
  if (writes.length === 0) return compactRevision <= revision
  let last: HistoryPosition = { main: revision, sub: Infinity }
  for (const { sub, kv } of writes) {
    if (kv === undefined) return false
    const place = { main: kv.modRevision, sub }
    const isValid =
      kv.key.length === 0 ? place.main <= compactRevision : kv.version === 0 || isValidPut(kv)
    if (!isValid || !followsInHistory(last, place, compactRevision)) return false
    last = place
  }
  return after === revision
}

/** Adds another store's write as it is: a put, or a delete if its version is 0. */
export function copyWrite(
  { keys, pages }: MvccReadView,
  leases: Pick<LeaseKeyAttacher, 'attach' | 'detach'>,
  sub: number,
  kv: KeyValue,
): void {
  const key = bytesToLatin1(kv.key)
  const main = kv.modRevision
  const old = keys.get(key)
  const oldLease = old?.lease ?? NO_LEASE
  const lease = kv.version === 0 ? NO_LEASE : kv.lease
  if (kv.version === 0) {
    pages.tombstones(main, sub, KeyRun.of([key]))
    if (old === undefined) keys.loneTombstone(key, main, sub)
    else keys.tombstone(key, old, main, sub)
  } else {
    pages.put({ main, sub }, kv)
    keys.put(key, old, sub, kv, kv.value.length)
  }
  if (oldLease === lease) return
  if (oldLease !== NO_LEASE) leases.detach(oldLease, key)
  if (lease !== NO_LEASE) leases.attach(lease, key)
}
