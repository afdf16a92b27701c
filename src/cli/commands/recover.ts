import { existsSync } from 'node:fs'
import { readdir, stat, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Command } from 'commander'
import { errorText, KeelsonError, SILENT_LOG, type Disk } from '../../base/index.ts'
import type { Survivor } from '../../member/index.ts'
import { show, write, type OutputForm, type View } from '../printer.ts'
import { directory, showId } from '../flags/read-argument.ts'

/**
 * Why a recovery is refused:
 * - `running`: a member still has one of the directories open.
 * - `unreadable`: none of them holds a member's data.
 * - `mixed`: they belong to different clusters.
 * - `removed`: all belong to removed members.
 */
export class RecoverError extends KeelsonError<'running' | 'unreadable' | 'mixed' | 'removed'> {}

/** A readable data directory, and when it was last written. */
interface Candidate {
  readonly dir: string
  readonly survivor: Survivor
  readonly writtenAt: Date
}

/** The result of comparing all directories. */
interface Finding {
  readonly best: Candidate
  /** The directories of members that were removed, possibly while they were down. */
  readonly removed: ReadonlySet<Candidate | Unreadable>
}

/** An unreadable data directory, and the reason. */
interface Unreadable {
  readonly dir: string
  readonly error: unknown
  readonly fault: string
}

const REMOVED = ', removed from the cluster'
const KEEP = 'keep it, since it may be the best that is left'
const STATE_ALONE = 'with member/log moved aside its state counts, which may lack the last writes'

/** `keelson recover`: after a permanent loss of quorum, continues from the best remaining data. */
export function recoverCommand(): Command {
  return new Command('recover')
    .description('after a lost quorum, make a one-member cluster from the most recent data')
    .argument(
      '<data-dirs...>',
      'the data directories of all surviving members, which must be stopped',
    )
    .option('--apply', 'perform the recovery; without it, only print the plan')
    .action(async (dirs: readonly string[], { apply }: { apply?: boolean }, command: Command) => {
      const found = await Promise.all(dirs.map((dir) => look(directory(dir))))
      const finding = choose(found)
      const { best, removed } = finding
      const lines = [
        ...found.map((each) => describe(each) + (removed.has(each) ? REMOVED : '')),
        `best: ${best.dir}, which has the most recent readable log`,
        ...(apply === true ? await recover(best) : proposal(best)),
      ]
      const { output } = command.optsWithGlobals<{ output: OutputForm }>()
      if (output === 'simple') await write(lines.map((line) => `${line}\n`).join(''))
      else await show(viewOf(found, finding), output)
    })
}

async function look(dir: string): Promise<Candidate | Unreadable> {
  const { linkedFolder, readSurvivor } = await import('../../member/index.ts')
  const log = join(dir, 'member', 'log')
  const linked = await linkedFolder(log)
  try {
    if (linked !== log && !existsSync(linked)) throw notMounted(linked)
    const writtenAt = await lastWrite(existsSync(log) ? log : dirname(log))
    const survivor = await readSurvivor(await diskOf(dir))
    if (linked !== log && survivor.isLogEmpty) throw notMounted(linked)
    // Opening LevelDB rewrites its files. Restore their time, so the next run reports the same.
    for (const file of await filesIn(log)) await utimes(file, writtenAt, writtenAt)
    return { dir, writtenAt, survivor }
  } catch (error) {
    return { dir, error, fault: await faultOf(error, linked) }
  }
}

/** The log may be intact on an unmounted device, and a start without it has left an empty one. */
function notMounted(logFolder: string): RecoverError {
  const advice = `mount its --wal-dir; if that is gone for good, ${STATE_ALONE}`
  return new RecoverError('unreadable', `there is no log in ${logFolder}: ${advice}`)
}

/** Replaces the usual advice to delete damaged data, because here the peers may be gone. */
async function faultOf(error: unknown, logFolder: string): Promise<string> {
  if (!(error instanceof KeelsonError) || error.code !== 'damaged') return errorText(error)
  const { damageText } = await import('../../raft/log/index.ts')
  const isOfLog = [logFolder, 'member/log'].some((path) => error.message.includes(path))
  return [damageText(error), ...(isOfLog ? [STATE_ALONE] : []), KEEP].join('; ')
}

async function diskOf(dir: string): Promise<Disk> {
  const { createLevelDisk } = await import('../../member/index.ts')
  return createLevelDisk(join(dir, 'member'), SILENT_LOG)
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
function choose(found: readonly (Candidate | Unreadable)[]): Finding {
  for (const each of found) {
    if ('error' in each && each.error instanceof KeelsonError && each.error.code === 'locked') {
      throw new RecoverError('running', `a process has ${each.dir} open: end it first`)
    }
  }
  const candidates = found
    .filter((each) => 'survivor' in each)
    .toSorted(
      ({ survivor: a }, { survivor: b }) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex,
    )
  const [first] = candidates
  if (first === undefined) {
    throw new RecoverError(
      'unreadable',
      `no directory can be read: ${found.map(describe).join('; ')}`,
    )
  }
  const { clusterId } = first.survivor
  const other = candidates.find(({ survivor }) => survivor.clusterId !== clusterId)
  if (other !== undefined) {
    throw new RecoverError('mixed', `${other.dir} and ${first.dir} are of different clusters`)
  }
  const isRemoved = ({ survivor: { memberId } }: Candidate, at: number): boolean =>
    candidates.slice(0, at + 1).some(({ survivor }) => survivor.removed.has(memberId))
  const removed = new Set(candidates.filter(isRemoved))
  const best = candidates.find((each) => !removed.has(each))
  if (best !== undefined) return { best, removed }
  const dirs = candidates.map(({ dir }) => dir).join(', ')
  const text = `the member in ${dirs} was removed from the cluster: give the data of a member`
  throw new RecoverError('removed', text)
}

const ALONE: readonly string[] = ['it is the only member already: start it as before']
const LOSS_STANDS: readonly string[] = ['nothing was changed: --apply goes on with what is left']
const LOSS_ACCEPTED: readonly string[] = ['done: it goes on with what is left; start it as before']

function proposal({ survivor }: Candidate): readonly string[] {
  const others = survivor.members.filter(({ ID }) => ID !== survivor.memberId)
  if (others.length === 0) return survivor.loss === undefined ? ALONE : LOSS_STANDS
  const names = others.map(({ ID, name }) => called(ID, name)).join(', ')
  return [
    `nothing was changed: --apply makes it the only member, without ${names}`,
    'writes that none of these directories holds will be lost: look for the other members first',
  ]
}

async function recover({ dir, survivor }: Candidate): Promise<readonly string[]> {
  const { recoverAlone } = await import('../../member/index.ts')
  const removed = await recoverAlone(await diskOf(dir))
  if (removed.length === 0) return survivor.loss === undefined ? ALONE : LOSS_ACCEPTED
  return [
    `done: it is the only member now, without ${removed.map(showId).join(', ')}`,
    'start it as before, then add the others again with empty directories: keelson member add',
  ]
}

function viewOf(found: readonly (Candidate | Unreadable)[], { best, removed }: Finding): View {
  return {
    json: {
      best: best.dir,
      dataDirs: found.map((each) => ({ ...jsonOf(each), removed: removed.has(each) })),
    },
    head: ['data dir', 'member', 'name', 'term', 'index', 'revision', 'applied', 'last written'],
    rows: found.map((each) => {
      if ('error' in each) return [each.dir, each.fault, '', '', '', '', '', '']
      const { memberId, lastTerm, lastIndex, revision, applied } = each.survivor
      const positions = [lastTerm, lastIndex, revision, applied].map(String)
      const name = nameOf(each)
      const when = each.writtenAt.toISOString()
      const who = showId(memberId) + (removed.has(each) ? REMOVED : '')
      return [each.dir, who, name, ...positions, when]
    }),
  }
}

function jsonOf(each: Candidate | Unreadable): object {
  if ('error' in each) return { dir: each.dir, error: each.fault }
  const { memberId, clusterId, members: _, removed: _ids, ...positions } = each.survivor
  const ids = { memberId: showId(memberId), clusterId: showId(clusterId) }
  return { dir: each.dir, ...ids, name: nameOf(each), ...positions, writtenAt: each.writtenAt }
}

function describe(each: Candidate | Unreadable): string {
  if ('error' in each) return `${each.dir}: ${each.fault}`
  const { memberId, lastTerm, lastIndex, revision, applied, loss } = each.survivor
  const who = called(memberId, nameOf(each))
  const more = lastIndex > applied ? ` plus ${lastIndex - applied} unapplied entries` : ''
  const state = `term ${lastTerm}, index ${lastIndex}, revision ${revision}${more}`
  const lost = loss === undefined ? '' : `; ${loss}`
  return `${each.dir}: ${who}, ${state}, last written ${each.writtenAt.toISOString()}${lost}`
}

/** A member that was added but never started has no name. */
function called(id: bigint, name: string): string {
  return name === '' ? showId(id) : `${name} (${showId(id)})`
}

function nameOf({ survivor: { members, memberId } }: Candidate): string {
  return members.find(({ ID }) => ID === memberId)?.name ?? ''
}
