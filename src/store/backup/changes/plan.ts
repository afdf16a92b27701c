// Chooses the snapshot and the chains for a point in time, by the names of the files.
import { ArchiveError, backupsOf, findFault, olderChoice, ownerKey } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import type { ListedChain } from './chain-list.ts'
import { readHeads, refuseMissingEnd } from './head.ts'
import { comparePositions, compareToPoint, pointText } from './position.ts'
import type { BackupPoint } from './position.ts'
import { chainBeyond, furthestOf, lastBefore, reach, startOf, withMissing } from './reach.ts'
import type { FurthestBackup, ReachableBackup } from './reach.ts'

/** The time in a snapshot's name is up to this much too early. */
const NAME_STEP_MS = 1000

/** What to replay. */
export interface ReplayPlan {
  /** The file that the replay begins with. It is intact. */
  readonly base: BackupCatalogEntry
  /** That file's chain, and then each chain that continues the one before. There may be none. */
  readonly chains: readonly ListedChain[]
  /** Undefined for all that the chains have. */
  readonly to: BackupPoint | undefined
  readonly warnings: readonly string[]
  /** Set if the place has another history that the user may mean. */
  readonly doubt?: string | undefined
}

/** A plan of a restore. */
export interface RestorePlan extends ReplayPlan {
  /** The backup that has the point, or else the newest state. */
  readonly last: ReachableBackup
}

/**
 * Plans the restore of a point, or of the newest state. `present` are scheduled backups of related
 * stores, the oldest first. Throws `notSaved` for a point that they lack, and names the nearest
 * ones that they have. Throws `brokenChain` if the files that had it are missing.
 */
export async function planRestore(
  place: BackupStorage,
  present: readonly BackupCatalogEntry[],
  to: BackupPoint | undefined,
): Promise<RestorePlan> {
  const heads = await readHeads(place, present)
  const backups = await withMissing(place, present)
  const newest = await lastBefore(place, backups, to)
  if (newest === undefined) throw await tooEarly(place, backups)
  const own = backupsOf(newest.owner, backups)
  const at = own.indexOf(newest)
  const furthest = await furthestOf(place, newest, own.slice(0, at), to)
  const successor = backups.find(({ time }) => to !== undefined && 'time' in to && time > to.time)
  const next = own[at + 1] ?? successor
  const isEndAsked = to === undefined || (!next && compareToPoint(furthest.end, to) < 0)
  // The replay names a missing file that others follow.
  if (isEndAsked && furthest.chain?.stray === undefined) {
    refuseMissingEnd(place, heads, backups, furthest)
  }
  const warnings = to === undefined ? [] : await checkReach(place, furthest, next, to)
  const plan = await fromIntactBase(place, own, furthest)
  const doubt =
    lossDoubt(furthest, to) ??
    lostDoubt(furthest.backup, own, to) ??
    (await rivalDoubt(place, backups, newest, to))
  const beyond = await chainBeyond(place, furthest, own.slice(0, own.indexOf(furthest.backup)), to)
  const chains = beyond === undefined ? plan.chains : [...plan.chains, beyond]
  return { ...plan, chains, to, doubt, last: furthest, warnings: [...plan.warnings, ...warnings] }
}

/** Throws as `planRestore` does if the last snapshots are missing, and reads none of them. */
export async function checkNewest(
  place: BackupStorage,
  present: readonly BackupCatalogEntry[],
): Promise<void> {
  const newest = present.at(-1)
  if (newest === undefined) return
  const heads = await readHeads(place, present)
  refuseMissingEnd(place, heads, present, await reach(place, newest))
}

/** The revision falls if a store's disks are set back, or one without an identity starts empty. */
function lossDoubt(
  { backup, beforeLoss }: FurthestBackup,
  to: BackupPoint | undefined,
): string | undefined {
  if (beforeLoss === undefined || (to !== undefined && 'time' in to)) return undefined
  const fall = `the revision fell before ${backup.name}, as it does after a loss of data`
  return `${fall}; name a time with --to: the store before that ends at ${pointText(beforeLoss.end)}`
}

/** A revision after a rollback exists twice: in the lost history, and in the one that went on. */
function lostDoubt(
  { name, lostAfter = Infinity }: BackupCatalogEntry,
  own: readonly BackupCatalogEntry[],
  to: BackupPoint | undefined,
): string | undefined {
  const isAmbiguous = to !== undefined && !('time' in to) && to.revision > lostAfter
  if (!isAmbiguous || own.at(-1)?.name === name) return undefined
  const text = `the store was set back to revision ${lostAfter}, so ${name} has a lost history`
  return `${text}; to restore that, name the file, or a time with --to`
}

/** A restored store and its original may both run, and save to the same place. */
export async function rivalDoubt(
  place: BackupStorage,
  backups: readonly BackupCatalogEntry[],
  chosen: BackupCatalogEntry,
  to: BackupPoint | undefined,
): Promise<string | undefined> {
  if (to !== undefined && !('time' in to)) return undefined
  const others = backups.filter(({ owner, time }) => {
    return ownerKey(owner) !== ownerKey(chosen.owner) && time <= (to?.time ?? Infinity)
  })
  for (const rival of new Map(others.map((one) => [ownerKey(one.owner), one])).values()) {
    const own = backupsOf(rival.owner, backups)
    const at = own.indexOf(rival)
    const { end } = await furthestOf(place, rival, own.slice(0, at), undefined)
    if (end.time <= chosen.time + NAME_STEP_MS && own[at + 1] === undefined) continue
    const files = [rival, chosen].map(({ name }) => place.locate(name)).join(' or ')
    return `two stores have saved to this place at that time; name ${files}, and a time with --to`
  }
  return undefined
}

/**
 * Plans a replay that has the history from one point to another, as far as the chains continue each
 * other. A snapshot has some history from before its start too, so the oldest one serves any time.
 */
export async function planHistory(
  place: BackupStorage,
  backups: readonly BackupCatalogEntry[],
  from: BackupPoint,
  to: BackupPoint | undefined,
): Promise<ReplayPlan> {
  const before = await lastBefore(place, backups, from)
  const first = before ?? backups[0]
  if (first === undefined) throw await tooEarly(place, backups)
  const own = backupsOf(first.owner, backups)
  const at = own.indexOf(first)
  let last = await (before ? furthestOf(place, first, own.slice(0, at), from) : reach(place, first))
  // What no chain has, the history in the next snapshot may have.
  const next = own[at + 1]
  if (next !== undefined && compareToPoint(last.end, from) <= 0) {
    const later = await reach(place, next)
    const isNeeded = compareToPoint(last.end, from) < 0 || (to && compareToPoint(last.end, to) < 0)
    if (isNeeded !== false && !continues(last, later)) last = later
  }
  const plan = await fromIntactBase(place, own, last)
  const chains = [...plan.chains]
  for (const backup of own.slice(own.indexOf(last.backup) + 1)) {
    if (last.chain === undefined || (to !== undefined && compareToPoint(last.end, to) > 0)) break
    const later = await reach(place, backup)
    if (later.chain === undefined) continue
    if (!continues(last, later)) break
    chains.push(later.chain)
    last = later
  }
  return { ...plan, chains, to }
}

/**
 * Returns warnings. Throws `notSaved` if the store may have changed between the end and `point`.
 */
async function checkReach(
  place: BackupStorage,
  furthest: ReachableBackup,
  next: BackupCatalogEntry | undefined,
  point: BackupPoint,
): Promise<readonly string[]> {
  const { end, chain } = furthest
  // The replay reports a missing file.
  if (compareToPoint(end, point) >= 0 || chain?.stray !== undefined) return []
  const last = pointText(end)
  if (next !== undefined) {
    const start = await startOf(place, next)
    const isOwn = ownerKey(next.owner) === ownerKey(furthest.backup.owner)
    if (isOwn && chain !== undefined && comparePositions(start, end) <= 0) return []
    // A restored store is chosen only from the time of its first snapshot on.
    const first = pointText({
      ...start,
      time: isOwn ? start.time : Math.max(start.time, next.time),
    })
    const text = `the backups lack the changes between ${last} and ${first}`
    throw new BackupError('notSaved', `${text}; restore one of these two`)
  }
  if ('time' in point && chain !== undefined) {
    return [`the last saved change is from ${last}; any later ones were not saved`]
  }
  const cause =
    chain === undefined ? ', because the snapshot has no changes (--backup-changes)' : ''
  const text = `the backups do not reach ${pointText(point)}${cause}; they end at ${last}`
  throw new BackupError('notSaved', text)
}

/** A damaged snapshot is replaced by an older one, if the chains between the two are whole. */
async function fromIntactBase(
  place: BackupStorage,
  backups: readonly BackupCatalogEntry[],
  target: ReachableBackup,
): Promise<Omit<ReplayPlan, 'to'>> {
  const older = backups.slice(0, backups.indexOf(target.backup))
  const chains: ListedChain[] = []
  const warnings: string[] = []
  for (let first = target; ;) {
    if (first.chain !== undefined) chains.unshift(first.chain)
    const { name, bytes } = first.backup
    const missing = { isDamaged: true, text: `${place.locate(name)} is missing or empty` }
    const fault = bytes === 0 ? missing : await findFault(place, name)
    if (fault === undefined) return { base: first.backup, chains, warnings }
    if (!fault.isDamaged) throw new ArchiveError('noBackup', fault.text)
    const before = await lastWithChain(place, older)
    if (before === undefined || !continues(before, first)) {
      const way = before
        ? `the last point before it that can be restored is ${pointText(before.end)}`
        : await olderChoice(place, backups.slice(0, backups.indexOf(first.backup)))
      throw new BackupError('brokenChain', `${fault.text}; ${way}`)
    }
    warnings.push(`${fault.text}; using an older snapshot and the changes since then`)
    first = before
  }
}

/** Removes from the end of `backups` all up to the first one with a chain. */
async function lastWithChain(
  place: BackupStorage,
  backups: BackupCatalogEntry[],
): Promise<ReachableBackup | undefined> {
  for (let backup = backups.pop(); backup !== undefined; backup = backups.pop()) {
    const found = await reach(place, backup)
    if (found.chain !== undefined) return found
  }
  return undefined
}

function continues(before: ReachableBackup, { chain }: ReachableBackup): boolean {
  if (before.chain === undefined || chain === undefined) return false
  const { start } = chain
  return (
    comparePositions(before.chain.start, start) <= 0 && comparePositions(start, before.end) <= 0
  )
}

async function tooEarly(
  place: BackupStorage,
  [oldest]: readonly BackupCatalogEntry[],
): Promise<BackupError> {
  if (oldest === undefined) {
    return new BackupError('notSaved', `${place.locate('')} holds no scheduled backup`)
  }
  const start = await startOf(place, oldest)
  const first = `the oldest point that they have is ${pointText(start)}`
  return new BackupError('notSaved', `the backups do not reach back that far; ${first}`)
}
