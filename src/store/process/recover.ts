import { existsSync } from 'node:fs'
import { readdir, stat, utimes } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import {
  errorText,
  haveParted,
  KeelsonError,
  SILENT_LOG,
  type MemberDataDisk,
} from '../../base/index.ts'
import {
  createLevelDisk,
  identityOf,
  linkedFolder,
  listSetAside,
  readSurvivor,
  recoverAlone,
  SET_ASIDE,
  takeBackSetAside,
  within,
  type Survivor,
} from '../member/index.ts'
import { realClock, realRandom } from '../../os/index.ts'
import { damageText } from '../raft/log/index.ts'
import { isSameIdentity } from '../raft/transport/index.ts'
import { MEMBER_FILES } from './enclosing-dirs.ts'

/**
 * Why a recovery is refused:
 * - `running`: a member still has one of the directories open.
 * - `unreadable`: none of them holds a member's data.
 * - `mixed`: they belong to different clusters or stores.
 * - `removed`: all belong to removed members.
 */
export class RecoverError extends KeelsonError<'running' | 'unreadable' | 'mixed' | 'removed'> {}

/** A readable data directory, and when it was last written. */
export interface RecoveryCandidateDir {
  readonly dir: string
  readonly survivor: Survivor
  readonly writtenAt: Date
  /** The paths of the earlier data that the member has set aside. */
  readonly setAside: readonly string[]
}

/** The result of comparing all directories. */
export interface RecoveryDirChoice {
  readonly best: RecoveryCandidateDir
  /** The directories of members that were removed, possibly while they were down. */
  readonly removed: ReadonlySet<RecoveryCandidateDir | UnreadableDataDir>
}

/** An unreadable data directory, and the reason. */
export interface UnreadableDataDir {
  readonly dir: string
  readonly error: unknown
  readonly fault: string
}

const KEEP = 'keep this directory, since it may hold the newest data that is left'
const STATE_ALONE =
  "move member/log aside to recover from the member's state alone, which may lack the last writes"

/** Reads the data directory of a stopped member, or a folder that a member has set aside. */
export async function look(dir: string): Promise<RecoveryCandidateDir | UnreadableDataDir> {
  const log = join(folderOf(dir), 'log')
  const linked = await linkedFolder(log)
  try {
    if (linked !== log && !existsSync(linked)) throw notMounted(linked)
    const writtenAt = await lastWrite(existsSync(log) ? log : dirname(log))
    const survivor = await readSurvivor(diskOf(dir))
    if (linked !== log && survivor.isLogEmpty) throw notMounted(linked)
    // Opening LevelDB rewrites its files. Restore their time, so the next run reports the same.
    for (const file of await filesIn(log)) await utimes(file, writtenAt, writtenAt)
    const setAside = (await listSetAside(diskOf(dir))).map((name) => join(folderOf(dir), name))
    return { dir, writtenAt, survivor, setAside }
  } catch (error) {
    return { dir, error, fault: faultOf(error, linked) }
  }
}

/** The log may be intact on an unmounted device, and a start without it has left an empty one. */
function notMounted(logFolder: string): RecoverError {
  const ifGone = `${STATE_ALONE}, and start it without --wal-dir`
  const advice = `mount its --wal-dir; if that is gone permanently, ${ifGone}`
  return new RecoverError('unreadable', `there is no log in ${logFolder}: ${advice}`)
}

/** Replaces the usual advice to delete damaged data, because here the peers may be gone. */
function faultOf(error: unknown, logFolder: string): string {
  if (!(error instanceof KeelsonError) || error.code !== 'damaged') return errorText(error)
  const isOfLog = [logFolder, 'member/log'].some((path) => error.message.includes(path))
  return [damageText(error), ...(isOfLog ? [STATE_ALONE] : []), KEEP].join('; ')
}

/** Whether this is the data directory of `init` or `join`, which holds that of a member. */
export function isOfMachine(dir: string): boolean {
  return [MEMBER_FILES.member, MEMBER_FILES.store].every((name) => existsSync(join(dir, name)))
}

/** The data directory that a path belongs to. It is the path itself, unless that was set aside. */
export function ownerOf(path: string): string {
  if (!isSetAside(path)) return path
  const dir = dirname(dirname(path))
  return basename(dir) === MEMBER_FILES.store && isOfMachine(dirname(dir)) ? dirname(dir) : dir
}

function isSetAside(path: string): boolean {
  return SET_ASIDE.test(basename(path)) && basename(dirname(path)) === 'member'
}

function folderOf(dir: string): string {
  return isSetAside(dir) ? dir : join(dir, isOfMachine(dir) ? MEMBER_FILES.store : '', 'member')
}

function diskOf(dir: string): MemberDataDisk {
  const disk = createLevelDisk(folderOf(ownerOf(dir)), SILENT_LOG)
  return isSetAside(dir) ? within(disk, basename(dir)) : disk
}

/** Rounded to the second, which every file system stores exactly. */
async function lastWrite(folder: string): Promise<Date> {
  const stats = await Promise.all((await filesIn(folder)).map((file) => stat(file)))
  const newest = Math.max(0, ...stats.map(({ mtimeMs }) => mtimeMs))
  return new Date(Math.floor(newest / 1000) * 1000)
}

async function filesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder)).map((name) => join(folder, name))
}

/**
 * Picks the most up-to-date log, as an election does. A removed member is excluded, unless only a
 * less up-to-date log has its removal, which may never have been committed.
 */
export function choose(
  found: readonly (RecoveryCandidateDir | UnreadableDataDir)[],
): RecoveryDirChoice {
  for (const each of found) {
    if ('error' in each && each.error instanceof KeelsonError && each.error.code === 'locked') {
      const how = isOfMachine(each.dir) ? ', as with systemctl stop keelson' : ''
      throw new RecoverError(
        'running',
        `a process has ${each.dir} open: stop that process first${how}`,
      )
    }
  }
  const candidates = found
    .filter((each) => 'survivor' in each)
    .toSorted(
      ({ survivor: a }, { survivor: b }) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex,
    )
  const [first] = candidates
  if (first === undefined) {
    const faults = found.flatMap((each) => ('fault' in each ? `${each.dir}: ${each.fault}` : []))
    throw new RecoverError('unreadable', `no directory can be read: ${faults.join('; ')}`)
  }
  const { clusterId } = first.survivor
  const other = candidates.find(({ survivor }) => survivor.clusterId !== clusterId)
  if (other !== undefined) {
    throw new RecoverError('mixed', `${other.dir} and ${first.dir} belong to different clusters`)
  }
  const storeOf = ({ survivor }: RecoveryCandidateDir) => identityOf(survivor)
  // A recovery that is repeated also gets the directories that it has left in the parent store.
  const { origin, ancestors = [] } = storeOf(first) ?? {}
  const isLeftBehind = (each: RecoveryCandidateDir): boolean =>
    origin === 'recovered' &&
    storeOf(each)?.id === ancestors[0]?.id &&
    first.survivor.removed.has(each.survivor.memberId)
  const foreign = candidates.find(
    (each) => !isSameIdentity(storeOf(each), storeOf(first)) && !isLeftBehind(each),
  )
  if (foreign !== undefined) {
    const nameOf = (each: RecoveryCandidateDir): string =>
      `${each.dir} (store ${storeOf(each)?.id ?? 'without an identity'})`
    const advice = 'pass only the directories of the store to keep'
    const text = `${nameOf(first)} and ${nameOf(foreign)} belong to different stores: ${advice}`
    throw new RecoverError('mixed', text)
  }
  const forked = candidates.find(({ survivor }) =>
    haveParted(survivor.history, first.survivor.history),
  )
  if (forked !== undefined) {
    const text = `${first.dir} and ${forked.dir} have different histories, and each may hold writes`
    throw new RecoverError('mixed', `${text} that the other lacks: pass only the one to keep`)
  }
  const isRemoved = ({ survivor: { memberId } }: RecoveryCandidateDir, at: number): boolean =>
    candidates.slice(0, at + 1).some(({ survivor }) => survivor.removed.has(memberId))
  const removed = new Set(candidates.filter(isRemoved))
  const best = candidates.find((each) => !removed.has(each))
  if (best !== undefined) return { best, removed }
  const dirs = candidates.map(({ dir }) => dir).join(', ')
  const text =
    `the member in ${dirs} was removed from the cluster: ` +
    'pass the data directory of a current member'
  throw new RecoverError('removed', text)
}

/**
 * Makes the member in `dir` the only one, and resolves with the ids of those that it has removed.
 * Data that was set aside first changes places with the present data of its directory.
 */
export async function continueAlone(dir: string): Promise<readonly bigint[]> {
  const deps = { clock: realClock, disk: diskOf(ownerOf(dir)), random: realRandom() }
  if (isSetAside(dir)) await takeBackSetAside(deps, basename(dir))
  return recoverAlone(deps)
}
