// Which store a backup belongs to, and how two such stores are related. Pure.
import { showId, type StoreAncestor, type StoreIdentity } from '../../base/index.ts'
import type { Member } from '../member/index.ts'

const ID = /^[\da-f]{16}$/

/** A store, as its backups name it. It is plain JSON. */
export interface BackupOwner {
  /** In 16 hexadecimal digits. */
  readonly clusterId: string
  /** Undefined for a store of Keelson 0.6 or earlier. */
  readonly identity: StoreIdentity | undefined
}

/** What the name of a backup says of its store. */
export interface BackupOwnerIds {
  readonly clusterId: string
  /** Undefined if the store had no identity then. */
  readonly storeId: string | undefined
}

/** The store of a member. */
export function ownerOf(member: Pick<Member, 'identity' | 'storeIdentity'>): BackupOwner {
  return { clusterId: showId(member.identity.clusterId), identity: member.storeIdentity }
}

/** The ids that the new backups of a store carry. */
export function idsOf({ clusterId, identity }: BackupOwner): BackupOwnerIds {
  return { clusterId, storeId: identity?.id }
}

/**
 * Whether a backup with these ids is the store's own. Only a store that once had no identity has
 * backups without one. They may be newer than its others, since an old member can lead again
 * during the upgrade.
 */
export function owns(
  { clusterId, identity }: BackupOwner,
  ids: BackupOwnerIds | undefined,
): boolean {
  if (ids?.clusterId !== clusterId) return false
  if (ids.storeId !== undefined) return ids.storeId === identity?.id
  return identity === undefined || identity.origin === 'upgraded'
}

/** A text that differs between two stores. */
export function ownerKey(owner: BackupOwner | undefined): string | undefined {
  return owner?.identity?.id ?? owner?.clusterId
}

/** Such as `the store 5d1c0e7a9b3f2468`. */
export function ownerText({ clusterId, identity }: BackupOwner): string {
  return identity
    ? `the store ${identity.id}`
    : `a store without an identity (cluster ${clusterId})`
}

/**
 * The revision up to which the history of `other` is that of `store` too: Infinity for the store
 * itself, the revision at which they part for an ancestor, and 0 for any other.
 */
export function sharedRevision(store: BackupOwner, other: BackupOwner | undefined): number {
  if (other === undefined) return 0
  if (owns(store, idsOf(other))) return Infinity
  let shared = Infinity
  for (const { id, clusterId, revision } of store.identity?.ancestors ?? []) {
    shared = Math.min(shared, revision)
    if (id === other.identity?.id && (id !== undefined || clusterId === other.clusterId)) {
      return shared
    }
  }
  return 0
}

/** The stores among `all` that restores and recoveries connect with `store`. */
export function relativesOf(
  store: BackupOwner,
  all: readonly BackupOwner[],
): readonly BackupOwner[] {
  const found = new Set([store])
  // A set visits what is added during the loop.
  for (const one of found) {
    for (const other of all) if (mayBeRelated(one, other)) found.add(other)
  }
  return all.filter((one) => found.has(one))
}

function mayBeRelated(a: BackupOwner, b: BackupOwner): boolean {
  if (ownerKey(a) === ownerKey(b)) return true
  if (lineIds(a).some((id) => lineIds(b).includes(id))) return true
  const origins = [a, b].map(({ identity }) => identity?.origin)
  // Two upgraded stores have both run on, and an old backup that either may own joins neither.
  if (origins.every((origin) => origin === 'upgraded')) return false
  if (origins.includes('upgraded') && origins.includes(undefined) && a.clusterId === b.clusterId) {
    return false
  }
  // Nothing records where a store without an identity came from.
  return beganWithoutIdentity(a) && beganWithoutIdentity(b)
}

function lineIds({ identity }: BackupOwner): readonly string[] {
  return [identity, ...(identity?.ancestors ?? [])].flatMap((one) => one?.id ?? [])
}

function beganWithoutIdentity({ identity }: BackupOwner): boolean {
  if (identity === undefined || identity.origin === 'upgraded') return true
  const oldest = identity.ancestors.at(-1)
  return identity.origin !== 'moved' && oldest !== undefined && oldest.id === undefined
}

/** Checks a {@link BackupOwner} that was read as JSON. Undefined if it is none. */
export function parseOwner(record: unknown): BackupOwner | undefined {
  const { clusterId, identity } = (record ?? {}) as Partial<BackupOwner>
  if (!isId(clusterId)) return undefined
  return identity === undefined || isIdentity(identity) ? { clusterId, identity } : undefined
}

function isIdentity(value: unknown): boolean {
  const { id, origin, ancestors } = (value ?? {}) as Partial<StoreIdentity>
  if (!isId(id) || typeof origin !== 'string') return false
  return Array.isArray(ancestors) && ancestors.every(isAncestor)
}

function isAncestor(value: unknown): boolean {
  const { id, clusterId, revision } = (value ?? {}) as Partial<StoreAncestor>
  const hasIds = [id, clusterId].every((one) => one === undefined || isId(one))
  return hasIds && Number.isSafeInteger(revision)
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && ID.test(value)
}
