// Turns what a user names as a backup into a plain snapshot file on this machine.
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { counted } from '../../../base/index.ts'
import { ifExists, makeFolder, realClock } from '../../../os/index.ts'
import { ArchiveError, candidatesAmong, chooseManual } from '../archive/index.ts'
import { decryptSnapshot, findBackups, isEncrypted, isS3Url } from '../archive/index.ts'
import { originOf, readIfPresent, readPassword, readStart } from '../archive/index.ts'
import type { BackupEnvironmentVariables, BackupLocationConfig } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage, NamedBackups } from '../archive/index.ts'
import { SnapshotFileReader } from '../../snapshot/snapshot-file-reader.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { EtcdDatabase } from '../../snapshot/etcd-database.ts'
import { writeSnapshot } from '../../snapshot/write-backup.ts'
import { readChainKey } from './chain-start.ts'
import { refuseUnrelated } from './choose-store.ts'
import { refuseNewerManual } from './manual-snapshots.ts'
import { backupsInOrder, lastBefore } from './reach.ts'
import { listChain } from './chain-list.ts'
import { planRestore, type ReplayPlan } from './plan.ts'
import { pointText, type BackupPoint } from './position.ts'
import type { ChainFileLoader } from './read-changes.ts'
import { replay, type ReplayedSnapshot } from './replay.ts'

const CLOCK_SKEW_MS = 60_000
const READ_BYTES = 1024 * 1024

/** A snapshot file or a place of backups, and how to read it. */
export interface BackupSource {
  readonly location: BackupLocationConfig
  readonly env: BackupEnvironmentVariables
  /** Empty for none. */
  readonly passwordFile: string
  /** The flag that gives it, if that is not `--password-file`. */
  readonly passwordFlag?: string
  /** Whether an S3 URL may name a file although it does not end with `.db`. */
  readonly isFileFirst?: boolean
  /** Gets progress and warnings. */
  readonly tell: (text: string) => void
  readonly signal: AbortSignal
}

/** A plain snapshot file. */
export interface StagedSnapshot {
  /** Its path: in the stage, or the backup itself if that needed no work. */
  readonly file: string
  readonly place: BackupStorage
  /** The last snapshot before the restored state. The keys and volumes beside it belong to that. */
  readonly name: string
  /** The state that the changes have led to; undefined if the file is that snapshot alone. */
  readonly replayed: Omit<ReplayedSnapshot, 'addItems'> | undefined
  /** Whether that is the last state that the store has saved. */
  readonly isLast?: boolean
  /**
   * The highest revision in the name of a snapshot at the place, if a point was looked up there.
   */
  readonly highestRevision?: number
}

/**
 * Gives the store at a point, and by default the newest that a place has. The name of a file gives
 * that snapshot alone, unless there is a point. `stage` is a folder for the files that this needs;
 * the caller removes it. Throws ArchiveError and BackupError.
 */
export async function stageSnapshot(
  source: BackupSource,
  to: BackupPoint | undefined,
  stage: string,
): Promise<StagedSnapshot> {
  const { location, env, signal, tell } = source
  const found = await findBackups(location, env, signal, source.isFileFirst)
  const { place } = found
  if (found.name === undefined || to !== undefined) keepDownloads(source, place, stage)
  const all = found.name === undefined || to !== undefined ? await backupsInOrder(place) : []
  if (found.name === undefined) {
    await refuseUnrelated(
      place,
      all,
      to,
      ({ name }, point) => `name ${place.locate(name)}${toFlag(point)}`,
    )
  }
  if (to === undefined && all.every(({ origin }) => origin === undefined)) {
    const name = found.name ?? (await chooseManual(found, all))
    for (const warning of await leftOut(place, name)) tell(warning)
    return { file: await plainCopy(source, place, name, stage), place, name, replayed: undefined }
  }
  const backups = scheduledAmong(found, all, to, tell)
  const plan = await planRestore(place, backups, to)
  if (plan.doubt !== undefined) throw new ArchiveError('noBackup', plan.doubt)
  if (to === undefined) await refuseNewerManual(place, all, plan.last, !isS3Url(location.url))
  const end = plan.chains.at(-1)?.end
  const soon = Math.max(realClock.wallTime(), end?.time ?? 0) + CLOCK_SKEW_MS
  if (to && 'time' in to && to.time > soon) {
    const now = pointText({ time: realClock.wallTime() })
    throw new BackupError('notSaved', `${pointText(to)} is in the future; the time is now ${now}`)
  }
  if (to && 'time' in to && end && end.time > realClock.wallTime() + CLOCK_SKEW_MS) {
    tell(`a wrong clock has dated changes up to ${pointText(end)}; --to leaves those out`)
  }
  const name = plan.chains.at(-1)?.snapshot ?? plan.base.name
  const staged = await writeReplayed(source, place, plan, stage)
  if (staged.replayed !== undefined) {
    const { time, revision, revisions } = staged.replayed
    const after = `${counted(revisions, 'revision')} after ${plan.base.name}`
    tell(`the backup has the store as of ${pointText({ time, revision })}, ${after}`)
  }
  const isLast = staged.replayed?.time === end?.time && staged.replayed?.revision === end?.revision
  const highestRevision = Math.max(0, ...backups.map(({ origin }) => origin?.revision ?? 0))
  return { ...staged, place, name, isLast, highestRevision }
}

/**
 * Makes a bucket keep the last file that it has read in `stage`. A snapshot is read to check it
 * before it is chosen, and must not be downloaded again.
 */
export function keepDownloads(source: BackupSource, place: BackupStorage, stage: string): void {
  if (!isS3Url(source.location.url)) return
  const download = place.read.bind(place)
  let kept: string | undefined
  place.read = async function* (name) {
    const file = downloadPath(stage, name)
    if (kept !== file) {
      if (kept !== undefined) await rm(kept, { force: true })
      kept = undefined
      source.tell(`downloading ${place.locate(name)}`)
      await makeFolder(stage)
      await save(download(name), file)
      kept = file
    }
    yield* createReadStream(file, { highWaterMark: READ_BYTES })
  }
}

function downloadPath(stage: string, name: string): string {
  return join(stage, `download-${basename(name)}`)
}

function toFlag(point: BackupPoint | undefined): string {
  return point === undefined ? '' : ` --to ${pointText(point).replace('revision ', '')}`
}

/** The last scheduled snapshot before a point. The volumes of that backup belong to the point. */
export async function snapshotBefore(
  place: BackupStorage,
  point: BackupPoint,
): Promise<string | undefined> {
  const scheduled = (await backupsInOrder(place)).filter(({ origin }) => origin !== undefined)
  return (await lastBefore(place, scheduled, point))?.name
}

/** Carries out a plan in the folder `stage`. For `compactAt`, see `ReplayOrder`. */
export async function writeReplayed(
  source: BackupSource,
  place: BackupStorage,
  plan: ReplayPlan,
  stage: string,
  compactAt?: number,
): Promise<Pick<StagedSnapshot, 'file' | 'replayed'>> {
  for (const warning of plan.warnings) source.tell(warning)
  const locked = plan.chains.find((chain) => chain.isEncrypted)
  const password = locked && (await passwordFor(source, place.locate(locked.snapshot)))
  const chains = await Promise.all(
    plan.chains.map(async (chain) => ({
      ...chain,
      key: await readChainKey(place, chain, password),
    })),
  )
  const basePath = await plainCopy(source, place, plan.base.name, stage)
  if (chains.length === 0) return { file: basePath, replayed: undefined }
  const baseFile = await SnapshotFileReader.open(basePath)
  const copies = join(stage, 'changes')
  try {
    await makeFolder(copies)
    source.tell(`replaying the changes after ${place.locate(plan.base.name)}`)
    const load = isS3Url(source.location.url) ? loadOnce(copies) : undefined
    const base = new EtcdDatabase(baseFile)
    const { addItems, ...replayed } = await replay({ base, chains, to: plan.to, compactAt, load })
    const file = join(stage, 'replayed.db')
    await save(blobsOf(writeSnapshot(addItems, realClock, source.signal)), file)
    return { file, replayed }
  } finally {
    await baseFile.close()
    await rm(copies, { recursive: true, force: true })
    if (basePath !== place.locate(plan.base.name)) await rm(basePath)
  }
}

/** The backups among which a point is looked for. */
function scheduledAmong(
  { url, place, name }: NamedBackups,
  all: readonly BackupCatalogEntry[],
  to: BackupPoint | undefined,
  tell: (text: string) => void,
): readonly BackupCatalogEntry[] {
  if (name === undefined) {
    // A time is clear even where the revisions have begun again.
    const { backups, warnings } = candidatesAmong(all, url, to !== undefined && 'time' in to)
    if (to === undefined) for (const warning of warnings) tell(warning)
    return backups
  }
  const named = all.filter((one) => one.name === name && one.origin !== undefined)
  if (named.length > 0) return named
  const text = `${place.locate(name)} is no scheduled backup, so it has no saved changes`
  throw new BackupError('notSaved', `${text}; name the folder or the S3 URL of --backup-to`)
}

/** Tells of the changes after a snapshot that is used alone. */
async function leftOut(place: BackupStorage, name: string): Promise<readonly string[]> {
  const chain = originOf(name) && (await listChain(place, name).catch(() => undefined))
  if (chain === undefined || chain.files.length === 0) return []
  const until = `changes after this snapshot are saved until ${pointText(chain.end)}`
  return [`${until}; to include them, name the place instead of the file, or add --to`]
}

async function plainCopy(
  source: BackupSource,
  place: BackupStorage,
  name: string,
  stage: string,
): Promise<string> {
  const start = await readStart(place, name)
  const isLocked = start !== undefined && isEncrypted(start)
  const isRemote = isS3Url(source.location.url)
  if (!isLocked && !isRemote) return place.locate(name)
  const password = isLocked ? await passwordFor(source, place.locate(name)) : undefined
  const download = downloadPath(stage, name)
  if (password === undefined && existsSync(download)) return download
  const isLocal = !isRemote || existsSync(download)
  source.tell(`${isLocal ? 'decrypting' : 'downloading'} ${place.locate(name)}`)
  await makeFolder(stage)
  const file = join(stage, 'plain.db')
  await save(password ? decryptSnapshot(place, name, password) : place.read(name), file)
  await rm(download, { force: true })
  return file
}

async function passwordFor(source: BackupSource, file: string): Promise<string> {
  const { passwordFile, passwordFlag = '--password-file' } = source
  if (passwordFile !== '') return readPassword(passwordFile)
  throw new ArchiveError('noCredentials', `the backup ${file} is encrypted; pass ${passwordFlag}`)
}

/** Only the owner may read the file. */
async function save(pieces: AsyncIterable<Uint8Array>, path: string): Promise<void> {
  await rm(path, { force: true })
  await pipeline(pieces, createWriteStream(path, { flags: 'wx', mode: 0o600 }))
}

async function* blobsOf(pieces: AsyncIterable<{ blob: Uint8Array }>): AsyncGenerator<Uint8Array> {
  for await (const { blob } of pieces) yield blob
}

/** A replay reads each file several times. The names of files differ between chains too. */
function loadOnce(copies: string): ChainFileLoader {
  const loaded = new Set<string>()
  return async (folder, name) => {
    const copy = join(copies, name)
    if (loaded.has(name)) return ifExists(readFile(copy))
    const bytes = await readIfPresent(folder, name)
    if (bytes === undefined) return undefined
    await writeFile(copy, bytes, { mode: 0o600 })
    loaded.add(name)
    return bytes
  }
}
