import type { EtcdMoveRecord } from '../../state/apply/index.ts'

const idsByRecord = new WeakMap<EtcdMoveRecord, ReadonlySet<string>>()

/**
 * Whether a lease came from an etcd that renewed it without a login. Its holder's token has ended
 * with that etcd, and some clients do not log in again for a renewal.
 */
export function isRenewedWithoutLogin(record: EtcdMoveRecord | undefined, lease: bigint): boolean {
  if (record?.leasesWithoutLogin === undefined) return false
  const ids = idsByRecord.getOrInsertComputed(record, () => new Set(record.leasesWithoutLogin))
  return ids.has(lease.toString(16))
}
