/**
 * How a store got its identity:
 * - `founded`: it began on empty disks.
 * - `upgraded`: it ran without an identity until its upgrade, so its older backups have none.
 * - `restored`: it began with a backup.
 * - `recovered`: it continues one member's data, without the other members.
 * - `moved`: it began with the data of an etcd.
 */
export type StoreOrigin = 'founded' | 'upgraded' | 'restored' | 'recovered' | 'moved'

/** A store from whose data another one began. Ids have 16 hexadecimal digits. */
export interface StoreAncestor {
  /** Absent for an etcd, and for a store that had no identity. */
  readonly id?: string | undefined
  /** etcd's cluster id. Absent if the data does not say it, as in a snapshot of etcd. */
  readonly clusterId?: string | undefined
  /** The ancestor and its child have the same history up to this revision. */
  readonly revision: number
}

/** Where a store's data comes from. It is plain JSON. */
export interface StoreLineage {
  readonly origin: StoreOrigin
  /** The parent first, then its parent. Empty for a store that was founded or upgraded. */
  readonly ancestors: readonly StoreAncestor[]
  /** A restore has raised the revision to this one, and compacted all history before it. */
  readonly raisedTo?: number | undefined
}

/**
 * Tells a store from all others. etcd's cluster id cannot, because it follows from the flags and so
 * recurs whenever the same command lines start on empty disks.
 */
export interface StoreIdentity extends StoreLineage {
  /** Random, in 16 hexadecimal digits, and never zero. */
  readonly id: string
}

/** Older ancestors are forgotten, so that the identity stays small. */
const ANCESTORS_MAX = 16

/** The lineage of a store that begins with the data of `parent`, which has these ancestors. */
export function descendFrom(
  origin: StoreOrigin,
  parent: StoreAncestor,
  ancestors: readonly StoreAncestor[] = [],
): StoreLineage {
  return { origin, ancestors: [parent, ...ancestors].slice(0, ANCESTORS_MAX) }
}
