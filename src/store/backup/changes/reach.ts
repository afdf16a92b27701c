// Where the snapshots of a place begin, and how far their chains reach.
import { anyLoss, backupsAmong, backupsOf, listBackups, owns } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { hasChanges, listChain, type ListedChain } from './chain-list.ts'
import { readChainStart } from './chain-start.ts'
import { chainedSnapshots } from './names.ts'
import { comparePositions, compareToPoint } from './position.ts'
import type { BackupPoint, NamedPosition } from './position.ts'

/** A snapshot, and how far its chain reaches. */
export interface ReachableBackup {
  readonly backup: BackupCatalogEntry
  readonly chain: ListedChain | undefined
  readonly end: NamedPosition
}

/** The snapshot that reaches furthest. */
export interface FurthestBackup extends ReachableBackup {
  /** An earlier snapshot whose changes reach a higher revision, because the store has lost data. */
  readonly beforeLoss?: ReachableBackup
}

/**
 * The backups of a place, the oldest first. Where their names show a fall of the revision, the
 * store's own times decide whether a member's clock was wrong.
 */
export async function backupsInOrder(place: BackupStorage): Promise<readonly BackupCatalogEntry[]> {
  const backups = await listBackups(place)
  if (anyLoss(backups) === undefined) return backups
  const dated: (BackupCatalogEntry & { readonly start: NamedPosition })[] = []
  for (const backup of backups) {
    const start = await startOf(place, backup)
    dated.push({ ...backup, start, time: start.time })
  }
  return dated.sort((a, b) => a.time - b.time || comparePositions(a.start, b.start))
}

/** Adds the snapshots that have saved changes and are missing, although they have not expired. */
export async function withMissing(
  place: BackupStorage,
  present: readonly BackupCatalogEntry[],
): Promise<readonly BackupCatalogEntry[]> {
  const files = await place.list()
  const gone = chainedSnapshots(files).filter((name) => !files.some((file) => file.name === name))
  const all = [...present]
  for (const entry of backupsAmong(gone.map((name) => ({ name, bytes: 0, modified: 0 })))) {
    const older = present.find(({ owner, time }) => {
      return owner !== undefined && owns(owner, entry.origin) && time <= entry.time
    })
    if (older && (await hasChanges(place, entry.name))) all.push({ ...entry, owner: older.owner })
  }
  return all.sort((a, b) => a.time - b.time)
}

/** The newest snapshot whose state is not after the point. */
export async function lastBefore(
  place: BackupStorage,
  backups: readonly BackupCatalogEntry[],
  point: BackupPoint | undefined,
): Promise<BackupCatalogEntry | undefined> {
  if (point === undefined) return backups.at(-1)
  // A restored store begins with an old state, but was not the store of that time.
  const current = 'time' in point && (backups.findLast((b) => b.time <= point.time) ?? backups[0])
  for (const backup of (current ? backupsOf(current.owner, backups) : backups).toReversed()) {
    if (compareToPoint(await startOf(place, backup, point), point) <= 0) return backup
  }
  return undefined
}

/** A damaged start matters only if its snapshot is chosen, which the name then decides. */
export async function startOf(
  place: BackupStorage,
  backup: BackupCatalogEntry,
  point?: BackupPoint,
): Promise<NamedPosition> {
  const named = { revision: backup.origin?.revision ?? 0, time: backup.time, index: 0 }
  if (point !== undefined && 'revision' in point && named.revision > point.revision) return named
  const chain = await readChainStart(place, backup.name).catch(unlessBroken)
  return chain?.start ?? named
}

/** Lists a snapshot's chain. */
export async function reach(
  place: BackupStorage,
  backup: BackupCatalogEntry,
): Promise<ReachableBackup> {
  const chain = await listChain(place, backup.name)
  return { backup, chain, end: chain?.end ?? (await startOf(place, backup)) }
}

/**
 * `newest` is not always the snapshot that reaches furthest. The chain before it goes on while it
 * is written, for as long as the place fails, and for ever after a snapshot of `keelson backup`,
 * which begins no chain. `older` are the same store's, the oldest first.
 */
export async function furthestOf(
  place: BackupStorage,
  newest: BackupCatalogEntry,
  older: readonly BackupCatalogEntry[],
  point: BackupPoint | undefined,
): Promise<FurthestBackup> {
  const first = await reach(place, newest)
  const chained = new Set(chainedSnapshots(await place.list()))
  /** By the store id in their names, since Keelson 0.6 continues only the chains without one. */
  const settled = new Set<string | undefined>()
  let furthest = first
  for (const backup of older.filter(({ name }) => chained.has(name)).reverse()) {
    const isEnough = point !== undefined && compareToPoint(furthest.end, point) >= 0
    if (isEnough || furthest.chain?.stray !== undefined) break
    if (settled.has(backup.origin?.storeId)) continue
    const other = await reach(place, backup).catch(unlessBroken)
    if (other === undefined) break
    const last = other.chain?.stray?.to ?? other.end
    if (isAfterLoss(first, other)) return { ...furthest, beforeLoss: other }
    // Of a snapshot without a chain, it is not known which changes of leases and users it has.
    const lead = furthest.chain
      ? comparePositions(last, furthest.end)
      : last.revision - furthest.end.revision || last.time - furthest.end.time
    if (lead > 0) furthest = other
    // A member writes to one chain at a time, so no earlier one reaches beyond this one.
    if (other.chain?.stray !== undefined || other.chain?.files.length)
      settled.add(backup.origin?.storeId)
  }
  return furthest
}

/**
 * A chain that ends at the point may lack later changes of leases and users with the same revision.
 * Returns the older chain that has them, if the member went on with one.
 */
export async function chainBeyond(
  place: BackupStorage,
  { backup, chain, end }: ReachableBackup,
  older: readonly BackupCatalogEntry[],
  point: BackupPoint | undefined,
): Promise<ListedChain | undefined> {
  if (chain === undefined || point === undefined || compareToPoint(end, point) !== 0)
    return undefined
  const other = await furthestOf(place, backup, older, undefined)
  return comparePositions(other.end, end) > 0 ? other.chain : undefined
}

/** Within one history, a later state never has a lower revision. */
function isAfterLoss({ chain, end }: ReachableBackup, earlier: ReachableBackup): boolean {
  if (chain === undefined) return end.revision < (earlier.backup.origin?.revision ?? 0)
  const { start } = chain
  return start.revision < earlier.end.revision && start.time > earlier.end.time
}

/** Lets a broken chain pass as undefined. */
export function unlessBroken(error: unknown): undefined {
  if (!(error instanceof BackupError)) throw error
}
