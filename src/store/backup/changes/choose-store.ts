// Chooses among the stores that have saved to one place.
import { ArchiveError, backupsOf, familiesAmong, ownersAmong, ownerText } from '../archive/index.ts'
import { idsOf, ownerKey, owns, sharedRevision } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupOwner, BackupStorage } from '../archive/index.ts'
import { compareToPoint, type BackupPoint } from './position.ts'
import { furthestOf, lastBefore, unlessBroken } from './reach.ts'

/**
 * The backups of a store of one of its ancestors, or of a history that it has lost, the oldest
 * first.
 */
export interface StoreGeneration {
  readonly backups: readonly BackupCatalogEntry[]
  /** See `sharedRevision`. */
  readonly sharedUntil: number
}

/**
 * Throws `noBackup` if the backups are of unrelated stores. The error names, for each of them, the
 * file that has the point, or else its newest state. `adviceFor` says how to ask for that file,
 * and for a point after its snapshot.
 */
export async function refuseUnrelated(
  place: BackupStorage,
  backups: readonly BackupCatalogEntry[],
  to: BackupPoint | undefined,
  adviceFor: (backup: BackupCatalogEntry, point: BackupPoint | undefined) => string,
): Promise<void> {
  const families = familiesAmong(backups)
  if (families.length < 2) return
  const choices: string[] = []
  for (const family of families) {
    const newest = (await lastBefore(place, family, to)) ?? family[0]
    if (newest?.owner === undefined) continue
    const own = backupsOf(newest.owner, family)
    const older = own.slice(0, own.indexOf(newest))
    const furthest = await furthestOf(place, newest, older, to).catch(unlessBroken)
    const point = furthest?.chain?.files.length ? (to ?? { revision: furthest.end.revision }) : to
    choices.push(`for ${ownerText(newest.owner)}, ${adviceFor(furthest?.backup ?? newest, point)}`)
  }
  const text = `${place.locate('')} holds backups of ${families.length} unrelated stores`
  throw new ArchiveError('noBackup', `${text}; ${choices.join('; ')}`)
}

/** The backups of a store and of its ancestors, the store's own first. None is empty. */
export function generationsOf(
  store: BackupOwner,
  backups: readonly BackupCatalogEntry[],
): readonly StoreGeneration[] {
  const owners = ownersAmong(backups)
  // Old backups that the place does not count as this store's may be another upgraded store's.
  const isNamed = owners.some((owner) => ownerKey(owner) === ownerKey(store))
  return owners
    .filter(
      (owner) => !isNamed || ownerKey(owner) === ownerKey(store) || !owns(store, idsOf(owner)),
    )
    .toReversed()
    .flatMap((owner) => {
      const shared = sharedRevision(store, owner)
      const histories = Map.groupBy(backupsOf(owner, backups), ({ lostAfter = Infinity }) =>
        Math.min(shared, lostAfter),
      )
      return Array.from(histories, ([sharedUntil, own]) => ({ backups: own, sharedUntil }))
    })
    .filter(({ sharedUntil }) => sharedUntil > 0)
    .toSorted((a, b) => (a.sharedUntil === b.sharedUntil ? 0 : b.sharedUntil - a.sharedUntil))
}

/**
 * The generation whose backups have the history from one point on. A parent's serve a point before
 * the first backup of its child, if they reach it.
 */
export async function generationAt(
  place: BackupStorage,
  generations: readonly StoreGeneration[],
  from: BackupPoint,
  to: BackupPoint | undefined,
): Promise<StoreGeneration | undefined> {
  for (const [at, generation] of generations.entries()) {
    const [first] = generation.backups
    const parent = generations[at + 1]
    const last = parent?.backups.at(-1)
    if (first === undefined || parent === undefined || last === undefined) return generation
    const start = { time: first.time, revision: first.origin?.revision ?? 0 }
    if (compareToPoint(start, from) <= 0) return generation
    const older = parent.backups.slice(0, -1)
    const { end } = await furthestOf(place, last, older, from)
    const shared = { ...end, revision: Math.min(end.revision, parent.sharedUntil) }
    const lead = compareToPoint(shared, from)
    const needsMore = to === undefined || compareToPoint(shared, to) < 0
    if (lead < 0 || (lead === 0 && needsMore)) return generation
  }
  return undefined
}
