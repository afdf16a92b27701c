// The stores that have saved to a place. The name of a backup has its store's id. A store that was
// not founded also leaves a file with its identity, which can be read without the password.
import { decodeJson, encodeJson, equalBytes, showId } from '../../../base/index.ts'
import { ifExists } from '../../../os/index.ts'
import { idsOf, ownerKey, ownerText, owns, parseOwner, relativesOf } from '../../snapshot/owner.ts'
import type { BackupOwner } from '../../snapshot/owner.ts'
import { backupsAmong, type BackupCatalogEntry } from './catalog.ts'
import { overwrite, readIfPresent, type BackupStorage } from './place.ts'

const IDENTITY_FILE = /^keelson-[\da-f]{16}-[\da-f]{16}\.json$/

/** The snapshot files in a place with their stores, the oldest first. */
export async function listBackups(place: BackupStorage): Promise<readonly BackupCatalogEntry[]> {
  const files = await place.list()
  const known: BackupOwner[] = []
  for (const { name } of files.filter((file) => IDENTITY_FILE.test(file.name))) {
    const bytes = await readIfPresent(place, name)
    const owner = bytes && parseOwner(decodeJson(bytes))
    if (owner !== undefined && identityFileName(owner) === name) known.push(owner)
  }
  return backupsAmong(files, known)
}

/** Writes the file with the store's identity, unless it is there or the id says it all. */
export async function recordIdentity(
  place: BackupStorage,
  { clusterId, identity }: BackupOwner,
): Promise<void> {
  if (identity === undefined || identity.origin === 'founded') return
  const owner = { clusterId, identity }
  const name = identityFileName(owner)
  const bytes = encodeJson(owner)
  const stored = await readIfPresent(place, name)
  if (stored === undefined || !equalBytes(stored, bytes))
    await overwrite(place, name, () => [bytes])
}

function identityFileName({ clusterId, identity }: BackupOwner): string {
  return `keelson-${clusterId}-${identity?.id}.json`
}

/** The stores of some backups, in the order of their newest ones. Takes the oldest first. */
export function ownersAmong(backups: readonly BackupCatalogEntry[]): readonly BackupOwner[] {
  const owners = backups.toReversed().flatMap(({ owner }) => owner ?? [])
  return [...new Map(owners.map((owner) => [ownerKey(owner), owner])).values()].reverse()
}

/** The backups of one store. */
export function backupsOf(
  owner: BackupOwner | undefined,
  backups: readonly BackupCatalogEntry[],
): readonly BackupCatalogEntry[] {
  return backups.filter((one) => ownerKey(one.owner) === ownerKey(owner))
}

/**
 * Sorts the scheduled backups into families: a store with all that were restored from it. Takes and
 * returns the oldest first.
 */
export function familiesAmong(
  backups: readonly BackupCatalogEntry[],
): readonly (readonly BackupCatalogEntry[])[] {
  const families: (readonly BackupCatalogEntry[])[] = []
  let left = ownersAmong(backups)
  for (let newest = left.at(-1); newest !== undefined; newest = left.at(-1)) {
    const keys = relativesOf(newest, left).map(ownerKey)
    families.unshift(backups.filter(({ owner }) => keys.includes(ownerKey(owner))))
    left = left.filter((owner) => !keys.includes(ownerKey(owner)))
  }
  return families
}

/** The stores of some backups that no restore or recovery connects with `store`. */
export function strangersTo(
  store: BackupOwner,
  backups: readonly BackupCatalogEntry[],
): readonly BackupOwner[] {
  const owners = ownersAmong(backups)
  const relatives = relativesOf(store, owners)
  return owners.filter((owner) => !relatives.includes(owner) && !owns(store, idsOf(owner)))
}

/** The warning for a store whose place has the backups of unrelated stores too. */
export function sharedPlaceWarnings(
  place: BackupStorage,
  store: BackupOwner,
  backups: readonly BackupCatalogEntry[],
): readonly string[] {
  const others = strangersTo(store, backups)
  if (others.length === 0) return []
  return [
    `${place.locate('')} also holds backups of ${others.map(ownerText).join(' and ')}; ` +
      'this store leaves them alone, but a restore from there must name a file',
  ]
}

/**
 * Tells an empty member why it must not found a store: one with this cluster id, or one that was
 * restored from it, has saved to the place. Undefined if none has. Rejects if it cannot list it.
 */
export async function describeOlderBackups(
  place: BackupStorage,
  clusterId: bigint,
): Promise<string | undefined> {
  const all = (await ifExists(listBackups(place))) ?? []
  const newest = all.findLast(({ owner }) => {
    const line = [owner, ...(owner?.identity?.ancestors ?? [])]
    return line.some((one) => one?.clusterId === showId(clusterId))
  })
  if (newest?.owner === undefined) return undefined
  const url = place.locate('')
  return (
    `${url} holds backups of ${ownerText(newest.owner)}, the newest of which is ${newest.name}. ` +
    `To bring its data back, run keelson snapshot restore ${url} for each member, or pass ` +
    `--restore ${url} to keelson up or keelson init. To begin an empty store, move those backups ` +
    'away, choose another --backup-to, or give keelson server another --initial-cluster-token'
  )
}
