// Reads the history of keys from backups, for what the store has compacted.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { StampedHistory } from '../../state/mvcc/index.ts'
import { ArchiveError, backupsOf, familiesAmong, findBackups, originOf } from '../archive/index.ts'
import { ownersAmong, ownerText, sharedRevision } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupOwner, BackupStorage } from '../archive/index.ts'
import { SnapshotFileReader } from '../../snapshot/snapshot-file-reader.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { EtcdDatabase } from '../../snapshot/etcd-database.ts'
import { stampsOf } from '../../snapshot/stamp-items.ts'
import { generationAt, generationsOf, refuseUnrelated } from './choose-store.ts'
import { planHistory, rivalDoubt } from './plan.ts'
import type { BackupPoint } from './position.ts'
import { backupsInOrder, lastBefore } from './reach.ts'
import { keepDownloads, stageSnapshot, writeReplayed, type BackupSource } from './stage.ts'

/** The history in backups. The caller closes it. */
export interface BackupHistory extends StampedHistory {
  readonly backup: EtcdDatabase
  close(): Promise<void>
}

/** The store whose past is asked for. */
export interface HistoryReader {
  readonly store: BackupOwner
  /** Whether the user has named the source, which may then be of another store. */
  readonly isNamed: boolean
}

/**
 * Gives the history of keys from one point to another, with its times and authors. It may begin
 * later than `from`, where the backups begin, and may end before `to`, where they have a gap; a
 * call from that end on then gives what they have after it. For `sharedUntil`, see
 * `sharedRevision`.
 */
export async function openHistory(
  source: BackupSource,
  reader: HistoryReader,
  from: BackupPoint,
  to?: BackupPoint,
): Promise<BackupHistory & { readonly sharedUntil: number }> {
  const { place, name } = await findBackups(source.location, source.env, source.signal)
  const all = name === undefined || originOf(name) ? await backupsInOrder(place) : []
  const scheduled = all.filter((one) => one.origin !== undefined && one.name === (name ?? one.name))
  let history: BackupHistory
  let owner: BackupOwner | undefined
  let lostAfter = Infinity
  if (reader.isNamed && scheduled.length === 0) {
    history = await openNewest(source)
    owner = history.backup.owner()
  } else {
    const backups = reader.isNamed
      ? await namedBackups(source, place, scheduled, reader.store, [from, to])
      : (await generationAt(place, generationsOf(reader.store, scheduled), from, to))?.backups
    history = await openStaged(async (stage) => {
      keepDownloads(source, place, stage)
      const plan = await planHistory(place, backups ?? [], from, to)
      owner = plan.base.owner
      lostAfter = plan.base.lostAfter ?? Infinity
      return writeReplayed(source, place, plan, stage, 0)
    })
  }
  const sharedUntil = Math.min(sharedRevision(reader.store, owner), lostAfter)
  if (sharedUntil === 0 && owner !== undefined) {
    source.tell(`the backup is of ${ownerText(owner)}, and not of the store that answers`)
  }
  return { ...history, sharedUntil }
}

/**
 * The backups to read in a place that the user has named: those of the store and its ancestors,
 * also after their parting, or else those of the only other store. Throws `noBackup`.
 */
async function namedBackups(
  { tell }: BackupSource,
  place: BackupStorage,
  all: readonly BackupCatalogEntry[],
  store: BackupOwner,
  [from, to]: readonly [BackupPoint, BackupPoint | undefined],
): Promise<readonly BackupCatalogEntry[] | undefined> {
  const known = generationsOf(store, all).map(({ backups }) => backups)
  const own = known[0]?.[0]
  if (own === undefined) {
    await refuseUnrelated(place, all, from, ({ name }) => `name ${place.locate(name)}`)
    const chosen = await lastBefore(place, all, from)
    const doubt = chosen && (await rivalDoubt(place, all, chosen, from))
    if (doubt !== undefined) throw new ArchiveError('noBackup', doubt)
    return all
  }
  const family = familiesAmong(all).find((backups) => backups.includes(own)) ?? []
  if (family.length < all.length) {
    tell(`${place.locate('')} also holds backups of other stores; to read one, name its file`)
  }
  // No identity names an ancestor that had none.
  const unknown = ownersAmong(family)
    .filter((owner) => owner.identity === undefined && sharedRevision(store, owner) === 0)
    .map((owner) => backupsOf(owner, family))
  const generations = [...known, ...unknown.toReversed()].map((backups) => {
    return { backups, sharedUntil: Infinity }
  })
  return (await generationAt(place, generations, from, to))?.backups
}

/** Opens what `stageSnapshot` gives without a point. */
export function openNewest(source: BackupSource): Promise<BackupHistory> {
  return openStaged(async (stage) => {
    const staged = await stageSnapshot(source, undefined, stage)
    source.tell(`reading ${staged.place.locate(staged.name)}`)
    return staged
  })
}

/** The file has no name once it is open, so that its secrets do not stay on the disk. */
async function openStaged(
  write: (stage: string) => Promise<{ readonly file: string }>,
): Promise<BackupHistory> {
  const stage = await mkdtemp(join(tmpdir(), 'keelson-backup-'))
  try {
    return await historyIn((await write(stage)).file)
  } finally {
    await rm(stage, { recursive: true, force: true })
  }
}

async function historyIn(path: string): Promise<BackupHistory> {
  const file = await SnapshotFileReader.open(path)
  try {
    if (!file.hasSum)
      throw new BackupError('noSum', `${path} is not a snapshot file, or is truncated`)
    await file.sum(true, () => {})
    const backup = new EtcdDatabase(file)
    const compactRevision = backup.compactRevision()
    const stamps = stampsOf(backup.stampRuns())
    return {
      backup,
      stamps,
      revision: backup.revision(),
      compactRevision,
      close: () => file.close(),
    }
  } catch (error) {
    await file.close()
    throw error
  }
}
