import { showId, type StoreIdentity } from '../../../base/index.ts'

/**
 * The store that a member belongs to. It is `undecided` until the founding members have agreed on
 * an identity, and `unnamed` in a store that has not got one since its upgrade.
 */
export type OwnStore = StoreIdentity | 'undecided' | 'unnamed'

/** What an envelope says of its sender's store. A member of an unnamed store sends none. */
export interface StoreTag {
  readonly id: bigint
  /** The store was unnamed once, and some of its members may not know its identity yet. */
  readonly isUpgraded: boolean
}

export function tagOf({ id, origin }: StoreIdentity): StoreTag {
  return { id: BigInt(`0x${id}`), isUpgraded: origin === 'upgraded' }
}

/** Whether two members with the same cluster id belong to one store, as far as they can tell. */
export function isSameStore(one: StoreTag | undefined, other: StoreTag | undefined): boolean {
  if (one !== undefined && other !== undefined) return one.id === other.id
  return (one ?? other)?.isUpgraded ?? true
}

/** {@link isSameStore} for identities. */
export function isSameIdentity(one?: StoreIdentity, other?: StoreIdentity): boolean {
  return isSameStore(one && tagOf(one), other && tagOf(other))
}

/** Whether `own` began with the data of the store that sent `tag`. */
export function descendsFrom(own: OwnStore, tag: StoreTag | undefined): boolean {
  if (typeof own === 'string') return false
  const id = tag && showId(tag.id)
  return own.ancestors.some((ancestor) => ancestor.id === id)
}
