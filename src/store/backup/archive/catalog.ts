import { owns, type BackupOwner, type BackupOwnerIds } from '../../snapshot/owner.ts'
import type { BackupStorage, BackupLocationFile } from './place.ts'

const SNAPSHOT = '.db'
const KEYS = '.keys.tar'
const CHAIN_KEY = '.chain-key'
const LOST_MARK = /^(.*)\.lost-after-r(\d+)$/
const OWN_NAME =
  /^keelson-([\da-f]{16})(?:-([\da-f]{16}))?-(\d{8}T\d{6}Z)-r(\d+)\.(?:db|keys\.tar)$/
/** `keelson backup` may still be writing an incomplete backup that began within this time. */
const WRITING_MS = 6 * 3_600_000

/** What the name of a scheduled backup says. */
export interface ScheduledBackupNameParts extends BackupOwnerIds {
  /** When the backup began, in Unix milliseconds of a whole second. */
  readonly time: number
  /** The store's revision then. The file holds this one, and perhaps some later ones. */
  readonly revision: number
}

/** A running store at the moment when a backup begins, or when it looks at its backups. */
export type StoreMoment = BackupOwner & Pick<ScheduledBackupNameParts, 'time' | 'revision'>

/** A snapshot file in a place. */
export interface BackupCatalogEntry {
  readonly name: string
  readonly bytes: number
  /** The time in its name, or else that of its last change. */
  readonly time: number
  /** Undefined for a file that was not made by a schedule. */
  readonly origin: ScheduledBackupNameParts | undefined
  /** Its store. Undefined whenever `origin` is. */
  readonly owner: BackupOwner | undefined
  /** The name of the archive of the Kubernetes API's keys, if one lies beside it. */
  readonly keys: string | undefined
  /** Its store was set back to this revision, and so has lost the later writes in this backup. */
  readonly lostAfter?: number | undefined
}

/**
 * Such as `keelson-cdf818194e3a8c32-5d1c0e7a9b3f2468-20260102T030405Z-r1234.db`, with the cluster's
 * id and the store's. Keelson 0.6 takes such a file for a manual backup, and so never deletes it.
 */
export function backupName({ clusterId, identity, time, revision }: StoreMoment): string {
  const stamp = new Date(time).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const ids = identity === undefined ? clusterId : `${clusterId}-${identity.id}`
  return `keelson-${ids}-${stamp}-r${revision}${SNAPSHOT}`
}

/** The name of the keys that belong to a snapshot file. */
export function keysName(backup: string): string {
  return (backup.endsWith(SNAPSHOT) ? backup.slice(0, -SNAPSHOT.length) : backup) + KEYS
}

/** The name of the file that gives a backup its `lostAfter`. */
export function lostMarkName(backup: string, revision: number): string {
  return `${backup.slice(0, -SNAPSHOT.length)}.lost-after-r${revision}`
}

/** The name of the key that encrypts the changes after a snapshot. */
export function chainKeyName(backup: string): string {
  return backup.slice(0, -SNAPSHOT.length) + CHAIN_KEY
}

/** Reads the name of a scheduled backup or of its keys; undefined for any other name. */
export function originOf(name: string): ScheduledBackupNameParts | undefined {
  const [, clusterId = '', storeId, stamp = '', revision] = OWN_NAME.exec(name) ?? []
  const time = Date.parse(stamp.replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
  return Number.isNaN(time) ? undefined : { clusterId, storeId, time, revision: Number(revision) }
}

/** Whether the backup began before the store's first write, as a new cluster's first one does. */
export function predatesWrites({ revision }: ScheduledBackupNameParts): boolean {
  return revision <= 1
}

/** The snapshot files among `files`, the oldest first. `known` are stores of the place. */
export function backupsAmong(
  files: readonly BackupLocationFile[],
  known: readonly BackupOwner[] = [],
): readonly BackupCatalogEntry[] {
  const names = new Set(files.map(({ name }) => name))
  const marks = files.map(({ name }) => LOST_MARK.exec(name)).filter((mark) => mark !== null)
  const lost = new Map(marks.map(([, stem, revision]) => [stem + SNAPSHOT, Number(revision)]))
  const snapshots = files.filter(({ name }) => name.endsWith(SNAPSHOT))
  const backups = snapshots.map(({ name, bytes, modified }): BackupCatalogEntry => {
    const origin = originOf(name)
    const keys = names.has(keysName(name)) ? keysName(name) : undefined
    const owner = origin && ownerAmong(known, origin)
    return {
      name,
      bytes,
      time: origin?.time ?? modified,
      origin,
      owner,
      keys,
      ...(lost.has(name) && { lostAfter: lost.get(name) }),
    }
  })
  return backups.toSorted((a, b) => a.time - b.time || revisionOf(a) - revisionOf(b))
}

/** A backup without an identity is an upgraded store's, unless two of them have its cluster id. */
function ownerAmong(known: readonly BackupOwner[], ids: BackupOwnerIds): BackupOwner {
  const [owner, rival] = known.filter((one) => owns(one, ids))
  if (owner !== undefined && rival === undefined) return owner
  const { clusterId, storeId: id } = ids
  const identity = id === undefined ? id : ({ id, origin: 'founded', ancestors: [] } as const)
  return { clusterId, identity }
}

function revisionOf({ origin }: BackupCatalogEntry): number {
  return origin?.revision ?? 0
}

/** The files that a password may encrypt, the oldest first, also those of backups in progress. */
export async function listEncryptable(place: BackupStorage): Promise<readonly string[]> {
  const timeOf = ({ name, modified }: BackupLocationFile): number =>
    originOf(name.replace(CHAIN_KEY, SNAPSHOT))?.time ?? modified
  const files = (await place.list()).filter(({ name }) => {
    return [KEYS, CHAIN_KEY, SNAPSHOT].some((suffix) => name.endsWith(suffix))
  })
  return files.toSorted((a, b) => timeOf(a) - timeOf(b)).map(({ name }) => name)
}

/**
 * Whether a file is from the past of the store that is at `now`. A store whose disks were replaced
 * by an older copy keeps its identity, and must not delete the backups that have its later data.
 */
export function isOwn(name: string, now: StoreMoment): boolean {
  const origin = originOf(name)
  if (origin === undefined || !owns(now, origin)) return false
  return origin.time <= now.time && origin.revision <= now.revision
}

/** Whether a part of an incomplete backup is the store's own, and too old to be in progress. */
export function isLeftover(name: string, now: StoreMoment): boolean {
  return isOwn(name, { ...now, time: now.time - WRITING_MS })
}

/**
 * Whether a file has an earlier revision than `now` but a later time, so that one of the two clocks
 * was wrong. It is never deleted, and it is no sign of a loss.
 */
function isPostdated(name: string, now: StoreMoment): boolean {
  const origin = originOf(name)
  return origin !== undefined && origin.time > now.time && origin.revision <= now.revision
}

/**
 * The two backups between which the revision last fell. It falls when a store's disks are replaced
 * by an older copy, and when a store without an identity starts empty. Takes the backups of one
 * store, the oldest first.
 */
export function lastLoss(
  backups: readonly BackupCatalogEntry[],
): readonly [BackupCatalogEntry, BackupCatalogEntry] | undefined {
  const scheduled = backups.filter(({ origin }) => origin !== undefined)
  const at = scheduled.findLastIndex(
    (backup, at) => revisionOf(backup) < revisionOf(scheduled[at - 1] ?? backup),
  )
  const before = scheduled[at - 1]
  const after = scheduled[at]
  return before && after && [before, after]
}

/** {@link lastLoss} in any store of some backups. The stores without an identity count as one. */
export function anyLoss(backups: readonly BackupCatalogEntry[]): ReturnType<typeof lastLoss> {
  const byStore = Map.groupBy(backups, ({ owner }) => owner?.identity?.id)
  return byStore.values().map(lastLoss).find(Boolean)
}

/**
 * The files to delete once the backup of `taken` is good: its store's backups beyond the newest
 * `keep`, its damaged ones, and old keys without a backup. With a `keep` of 0, only such keys go.
 * All up to the first backup after a loss stay; that one shows the loss to later calls.
 */
export function expiredFiles(
  files: readonly BackupLocationFile[],
  taken: StoreMoment,
  keep: number,
  damaged: readonly string[],
): readonly string[] {
  const ofStore = files.filter(
    ({ name }) => owns(taken, originOf(name)) && !isPostdated(name, taken),
  )
  const lossAt = lastLoss(backupsAmong(ofStore))?.[1].time ?? -Infinity
  const own = files.filter(({ name }) => isOwn(name, taken) && (originOf(name)?.time ?? 0) > lossAt)
  const all = backupsAmong(own).map(({ name }) => name)
  const others = all.filter((name) => name !== backupName(taken) && !damaged.includes(name))
  const newest = keep === 0 ? all : others.toReversed().slice(0, keep - 1)
  const kept = new Set([backupName(taken), ...newest].flatMap((name) => [name, keysName(name)]))
  const complete = new Set(all.flatMap((name) => [name, keysName(name)]))
  return own
    .map(({ name }) => name)
    .filter((name) => !kept.has(name) && (complete.has(name) || isLeftover(name, taken)))
}
