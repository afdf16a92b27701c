import { ifExists } from '../../../os/index.ts'
import { errorText } from '../../../base/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { ownerKey, owns } from '../../snapshot/owner.ts'
import {
  backupName,
  backupsAmong,
  chainKeyName,
  expiredFiles,
  isLeftover,
  isOwn,
  keysName,
} from './catalog.ts'
import type { BackupCatalogEntry, StoreMoment } from './catalog.ts'
import { SnapshotFileHasher, checksumOf, findFault } from './checksum.ts'
import { packKeys } from './keys-archive.ts'
import {
  encrypt,
  encryptSnapshot,
  fitsPassword,
  isEncrypted,
  readPassword,
  readStart,
} from './password.ts'
import {
  ArchiveError,
  readBackError,
  writeChecked,
  type BackupFileChunks,
  type BackupStorage,
} from './place.ts'
import { listBackups, recordIdentity, sharedPlaceWarnings } from './stores.ts'

/** The clocks of two members may differ by this much. */
const SKEW_MS = 60_000

const HIDDEN_VERSIONS =
  'the bucket keeps deleted backups as hidden versions, which take room until a lifecycle rule ' +
  'of the bucket removes them'

/** A backup that was read back intact. */
export type VerifiedBackup = Pick<BackupCatalogEntry, 'name' | 'time' | 'bytes'>

/** What a place holds of one store. */
export interface BackupLocationScanResult {
  readonly newest: VerifiedBackup | undefined
  /** The damaged backups that are newer. */
  readonly damaged: readonly string[]
  /** What went wrong without stopping the work. */
  readonly warnings: readonly string[]
}

/** What a new backup is, and what goes with it. */
export interface BackupWriteOptions {
  readonly origin: StoreMoment
  /** The folder of the Kubernetes API's keys, if they are kept too. */
  readonly keysDir: string | undefined
  /** The file with the password that encrypts them and the snapshot. Without one all is plain. */
  readonly passwordFile?: string | undefined
  /** Rejects if a backup with this password does not belong in the place. */
  readonly checkPassword?: ((password: string) => Promise<void>) | undefined
}

/** A new backup, and which older ones stay. */
export interface BackupWriteAndPruneOptions extends BackupWriteOptions {
  /** How many backups stay; 0 for all. */
  readonly keep: number
  /** Backups that do not count toward `keep`. */
  readonly damaged: readonly string[]
  /** A backup that stays in any case, because the latest changes are saved beside it. */
  readonly spared?: string | undefined
}

/**
 * Finds the newest intact backup of the store at `now`. `verified` names one that need not be
 * read again. A backup from the future, by a wrong clock, does not count: it would delay the next.
 */
export async function surveyBackups(
  place: BackupStorage,
  now: StoreMoment,
  verified: string | undefined,
): Promise<BackupLocationScanResult> {
  const all = (await ifExists(listBackups(place))) ?? []
  const damaged: string[] = []
  const warnings = [...sharedPlaceWarnings(place, now, all)]
  for (const { name, time, bytes } of all.toReversed()) {
    if (!isOwn(name, { ...now, time: now.time + SKEW_MS })) continue
    const fault = name === verified ? undefined : await findFault(place, name)
    if (fault === undefined) return { newest: { name, time, bytes }, damaged, warnings }
    if (fault.isDamaged) damaged.push(name)
    warnings.push(fault.text)
  }
  return { newest: undefined, damaged, warnings }
}

/** Adds a backup, and only then deletes those that have expired. */
export async function takeBackup(
  place: BackupStorage,
  order: BackupWriteAndPruneOptions,
  snapshot: BackupFileChunks,
  signal: AbortSignal,
): Promise<BackupLocationScanResult> {
  const warnings: string[] = []
  const warn = (what: string) => (error: unknown) => {
    warnings.push(`cannot delete ${what}: ${errorText(error)}`)
  }
  // These may be what has filled the place.
  await discardUnfinished(place, order.origin).catch(warn('unfinished backups'))
  const newest = await addBackup(place, order, snapshot, signal)
  await deleteExpired(place, order).catch(warn('old backups'))
  if (place.keepsRemoved) warnings.push(HIDDEN_VERSIONS)
  return { newest, damaged: [], warnings }
}

/**
 * Writes a snapshot and reads it back. It touches no other file, so it may run beside a schedule. A
 * file that is complete when the signal aborts stays, since the next leader may count on it.
 */
export async function addBackup(
  place: BackupStorage,
  order: BackupWriteOptions,
  snapshot: BackupFileChunks,
  signal: AbortSignal,
): Promise<VerifiedBackup> {
  const name = backupName(order.origin)
  const { keysDir, passwordFile } = order
  const plain = keysDir === undefined ? undefined : await packKeys(keysDir)
  const password = passwordFile ? await readPassword(passwordFile) : undefined
  if (password === undefined) await refusePlain(place, order.origin)
  const keys = plain && password ? await encrypt(plain, password) : plain
  const confirmPassword = passwordCheck(place, order, password, keys)
  await confirmPassword()
  await recordIdentity(place, order.origin)
  const sent = new SnapshotFileHasher()
  try {
    // The keys come first, so that no backup is ever seen without them.
    if (keys !== undefined) await writeChecked(place, keysName(name), [keys])
    const stored = password
      ? encryptSnapshot(checked(snapshot, new SnapshotFileHasher()), password)
      : snapshot
    await place.write(name, checked(stored, sent, confirmPassword))
    if ((await checksumOf(place.read(name))).sum !== sent.sum) throw readBackError(place, name)
    // A change of the password that has ended meanwhile has not seen this snapshot.
    await confirmPassword()
  } catch (error) {
    const written = keys === undefined ? [name] : [name, keysName(name)]
    const mayCount = signal.aborted && sent.sum !== undefined
    // Another backup of the same second and revision is writing these files.
    const isTaken = (error as NodeJS.ErrnoException).code === 'EEXIST'
    if (!mayCount && !isTaken) await removeAll(place, written).catch(() => undefined)
    throw error
  }
  return { name, time: order.origin.time, bytes: sent.bytes }
}

/**
 * Returns the check that the password opens all that the backup has besides its snapshot. The key
 * of its chain was written first, and the password may change at any time.
 */
function passwordCheck(
  place: BackupStorage,
  { origin, checkPassword }: BackupWriteOptions,
  password: string | undefined,
  keys: Buffer | undefined,
): () => Promise<void> {
  // Each try of a password is slow by design.
  const opened = keys === undefined ? [] : [keys]
  return async () => {
    if (password === undefined) return
    await checkPassword?.(password)
    for (const name of [chainKeyName(backupName(origin)), keysName(backupName(origin))]) {
      const start = await readStart(place, name)
      if (start === undefined || opened.some((one) => one.indexOf(start) === 0)) continue
      if (isEncrypted(start) && (await fitsPassword(start, password)) === false) {
        throw new ArchiveError('noCredentials', 'the password has changed during the backup')
      }
      opened.push(start)
    }
  }
}

/** One member that lacks the password must not turn the encryption off for its store. */
async function refusePlain(place: BackupStorage, store: StoreMoment): Promise<void> {
  const all = backupsAmong((await ifExists(place.list())) ?? [])
  const own = all.filter(({ origin }) => owns(store, origin))
  if (own.length === 0) return
  for (const { name } of own.toReversed()) {
    const start = await readStart(place, name)
    if (start === undefined || !isEncrypted(start)) return
  }
  const text = `nothing was saved: the backups in ${place.locate('')} are encrypted`
  throw new ArchiveError(
    'noCredentials',
    `${text}; give their password file, or choose another location`,
  )
}

/**
 * Throws before its end if the snapshot is incomplete or `confirm` rejects, so that the file never
 * gets its name.
 */
async function* checked(
  snapshot: BackupFileChunks,
  sent: SnapshotFileHasher,
  confirm?: () => Promise<void>,
): AsyncGenerator<Uint8Array, void, void> {
  for await (const piece of snapshot) {
    sent.add(piece)
    yield piece
  }
  if (sent.sum === undefined)
    throw new BackupError('damaged', 'the transfer of the snapshot was interrupted')
  await confirm?.()
}

async function deleteExpired(
  place: BackupStorage,
  { origin, keep, damaged, spared }: BackupWriteAndPruneOptions,
): Promise<void> {
  // Of two upgraded stores with one cluster id, neither can tell whose the old backups are.
  const backups = await listBackups(place)
  const disputed = backups
    .filter(({ owner }) => ownerKey(owner) !== ownerKey(origin))
    .flatMap(({ name }) => [name, keysName(name)])
  const files = (await place.list()).filter(({ name }) => !disputed.includes(name))
  const expired = expiredFiles(files, origin, keep, damaged)
  const lost = backups.flatMap(({ name, lostAfter }) => (lostAfter === undefined ? [] : name))
  const kept = [spared ?? [], lost].flat().flatMap((name) => [name, keysName(name)])
  // Sorted, so that a backup goes before its keys.
  await removeAll(place, expired.filter((name) => !kept.includes(name)).toSorted())
}

async function removeAll(place: BackupStorage, names: readonly string[]): Promise<void> {
  for (const name of names) await place.remove(name)
}

async function discardUnfinished(place: BackupStorage, origin: StoreMoment): Promise<void> {
  for (const write of await place.unfinished()) {
    if (isLeftover(write.name, origin)) await write.discard()
  }
}
