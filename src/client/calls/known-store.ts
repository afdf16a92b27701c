// Decides whether the store that answers now is the one that answered before. It does no I/O.
import type { StoreIdentity } from '../../base/index.ts'

/** What the replies so far have shown of a store. */
export interface KnownStore {
  /** Undefined for etcd, and for a store of Keelson 0.6.0. */
  readonly identity: StoreIdentity | undefined
  /** That of the last reply. 0n if no reply has named one. */
  readonly clusterId: bigint
  /** The highest revision of any reply. */
  readonly revision: number
}

/**
 * What a caller needs of a store that takes the place of the one that it knows.
 * - `store`: it is the same store. Leases and locks need this, because a store that began with a
 *   backup does not know who has held a lock since.
 * - `history`: it has the same history up to the known revision.
 */
export type Continuity = 'store' | 'history'

/** What is known once `found` has taken the place of `known`, or undefined if it may not. */
export function continuedBy(
  known: KnownStore,
  found: StoreIdentity,
  needed: Continuity,
): KnownStore | undefined {
  const sameCluster = { ...known, identity: found }
  const newCluster = { ...sameCluster, clusterId: 0n }
  if (found.id === known.identity?.id) return sameCluster
  if (found.origin === 'upgraded') return known.identity === undefined ? sameCluster : undefined
  const [parent] = found.ancestors
  if (found.origin === 'moved' && parent !== undefined && mayBeEtcd(known)) {
    // A move takes etcd's leases and clients along, so the store counts as the same.
    if (known.revision > parent.revision) return undefined
    if (parent.clusterId === undefined) return sameCluster
    return BigInt(`0x${parent.clusterId}`) === known.clusterId ? newCluster : undefined
  }
  // Such a store ends the watch with `compacted`, which programs for etcd already handle.
  const isCompacted = known.revision + 1 < (found.raisedTo ?? 0)
  const mayResume = isCompacted || known.revision <= sharedRevision(known, found)
  return needed === 'history' && mayResume ? newCluster : undefined
}

/** Whether a reply with this cluster id can come from the known store. A proxy may name none. */
export function isKnownCluster(known: KnownStore, clusterId: bigint): boolean {
  if (clusterId === 0n || known.clusterId === 0n || clusterId === known.clusterId) return true
  // The way back from a move restores etcd under its former cluster id.
  const etcd = known.identity?.origin === 'moved' ? known.identity.ancestors[0] : undefined
  return etcd?.clusterId !== undefined && BigInt(`0x${etcd.clusterId}`) === clusterId
}

/** etcd ignores the identity in a call, so that of a moved store outlasts the way back. */
function mayBeEtcd({ identity }: KnownStore): boolean {
  return identity === undefined || identity.origin === 'moved'
}

/** The revision up to which `found` has the known store's history, or -1 if it has none of it. */
function sharedRevision({ identity }: KnownStore, { ancestors }: StoreIdentity): number {
  const at = ancestors.findIndex(({ id }) => id !== undefined && id === identity?.id)
  if (at < 0) return -1
  return Math.min(...ancestors.slice(0, at + 1).map(({ revision }) => revision))
}
