import {
  lostAfter,
  sleep,
  type TermStart,
  type Clock,
  type DiskStoreReadView,
  type Log,
} from '../../../base/index.ts'
import type { Member, RunningMember } from '../../member/index.ts'
import { backupName } from '../archive/index.ts'
import type { BackupLocationScanResult, StoreMoment } from '../archive/index.ts'
import { ChangeSaver, type ChangeArchiveCalls } from '../changes/index.ts'
import { ownerOf } from '../../snapshot/owner.ts'
import { writeBackup } from '../../snapshot/write-backup.ts'
import type { BackupSchedule } from './schedule.ts'
import { BackupScheduler, type BackupSchedulerOperations, type LastBackup } from './scheduler.ts'

/** A member that stops waits this long for its last changes to be saved. */
const FINISH_MS = 2000

/** A snapshot to write, and the older ones that are treated specially. */
export interface SnapshotOrder {
  readonly origin: StoreMoment
  readonly damaged: readonly string[]
  readonly spared: string | undefined
  readonly terms: readonly TermStart[]
}

/** What the backups of a member work with. The functions do all I/O. */
export interface LeaderBackupParts extends Pick<
  BackupSchedulerOperations,
  'keysChangedAt' | 'remember'
> {
  readonly member: RunningMember
  readonly schedule: BackupSchedule
  readonly last: LastBackup
  /** Undefined unless the changes between snapshots are saved too. */
  readonly changes:
    { readonly archive: ChangeArchiveCalls; readonly intervalMs: number } | undefined
  readonly storageVersion: string
  readonly clock: Clock
  readonly log: Log
  survey(
    now: StoreMoment,
    verified: string | undefined,
    signal: AbortSignal,
  ): Promise<BackupLocationScanResult>
  take(
    order: SnapshotOrder,
    snapshot: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<BackupLocationScanResult>
}

/** Saves a member's snapshots, and the changes between them, whenever that member leads. */
export class LeaderBackups {
  readonly scheduler: BackupScheduler
  readonly saver: ChangeSaver | undefined
  readonly #parts: LeaderBackupParts
  readonly #unsubscribe: () => void
  /** What this member does now. Undefined before it has begun. */
  #role: { readonly isLeading: boolean; readonly stop: AbortController } | undefined
  #saving: Promise<void> = Promise.resolve()

  constructor(parts: LeaderBackupParts) {
    const { member, changes, clock, log } = parts
    this.#parts = parts
    const { saved } = parts.last
    const onBroken = (): void => this.scheduler.wake()
    this.saver = changes && new ChangeSaver({ ...changes, saved, member, clock, log, onBroken })
    const jobs: BackupSchedulerOperations = {
      ...parts,
      survey: async (verified, signal) => parts.survey(await this.#present(), verified, signal),
      take: (damaged, signal) => this.#take(damaged, signal),
      isNeeded: () => this.saver?.needsSnapshot === true,
    }
    this.scheduler = new BackupScheduler(parts.schedule, jobs, parts.last, { clock, log })
    this.#unsubscribe = member.onLeaderChange(() => this.#setLeading(leads(member)))
    this.#setLeading(leads(member))
  }

  /**
   * The age of the oldest change that a loss of all disks would lose now. It errs upwards while
   * this member does not know what is saved. 0 while another member leads.
   */
  unsavedMs(): number {
    const { saver, scheduler } = this
    const { member } = this.#parts
    if (member.leader() !== 0n && !leads(member)) return 0
    const oldest = saver?.unsavedSince() ?? (scheduler.last.time || oldestTimeOf(member))
    const ageMs = member.time() - oldest
    if (ageMs >= 0 || oldest === Infinity || saver === undefined) return Math.max(ageMs, 0)
    // A wrong clock has dated the change in the future.
    return this.#parts.clock.now() - saver.caughtUpAt
  }

  /** Saves the last changes if that is quick, and resolves when no job runs any more. */
  async close(): Promise<void> {
    const patience = new AbortController()
    this.saver?.finish()
    const waited = sleep(this.#parts.clock, FINISH_MS, patience.signal).catch(() => undefined)
    if (this.#role?.isLeading) await Promise.race([this.#saving, waited])
    patience.abort()
    this.#unsubscribe()
    this.#role?.stop.abort()
    await Promise.all([this.scheduler.close(), this.#saving])
    const saved = this.saver?.close()
    // Without it, the next start reports the age of the snapshot until the place has answered.
    if (saved) await this.#parts.remember({ ...this.scheduler.last, saved }).catch(() => undefined)
  }

  #setLeading(isLeading: boolean): void {
    if (isLeading === this.#role?.isLeading) return
    this.#role?.stop.abort()
    this.#role = { isLeading, stop: new AbortController() }
    const { signal } = this.#role.stop
    const { saver } = this
    this.#saving = this.#saving.then(() =>
      isLeading ? saver?.lead(signal) : saver?.follow(signal),
    )
    this.scheduler.setLeading(isLeading)
  }

  async #take(damaged: readonly string[], signal: AbortSignal): Promise<BackupLocationScanResult> {
    const { saver } = this
    const { clock, member } = this.#parts
    let origin = await this.#present()
    // A name has whole seconds, so in the first second of a term it would seem older than the term.
    if (lostAfter(origin, member.termHistory.terms) !== undefined) {
      await sleep(clock, 1000 - (clock.wallTime() % 1000), signal)
      origin = await this.#present()
    }
    const pinned = await member.pinState()
    let closing: Promise<void> | undefined
    const release = (): Promise<void> => (closing ??= pinned.close())
    const write = (): Promise<BackupLocationScanResult> => {
      const order = { origin, damaged, spared: saver?.snapshot, terms: member.termHistory.terms }
      return this.#parts.take(order, this.#snapshot(pinned, release, signal), signal)
    }
    try {
      return await (saver?.aroundSnapshot(backupName(origin), pinned, write, signal) ?? write())
    } finally {
      await release()
    }
  }

  /** Resolves once this member has applied every write that was acknowledged before `time`. */
  async #present(): Promise<StoreMoment> {
    const { clock, member } = this.#parts
    const time = wholeSeconds(clock.wallTime())
    await member.linearizable()
    return { ...ownerOf(member), time, revision: member.store.revision }
  }

  /**
   * Holds the last piece, the checksum, back until a quorum has confirmed the leadership. A leader
   * that was paused or cut off therefore completes no backup beside that of its successor.
   */
  async *#snapshot(
    pinned: DiskStoreReadView,
    release: () => Promise<void>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    const { clock, member, storageVersion } = this.#parts
    let last: Uint8Array | undefined
    for await (const { blob } of writeBackup(
      pinned,
      ownerOf(member),
      clock,
      storageVersion,
      signal,
    )) {
      if (last !== undefined) yield last
      last = blob
    }
    await release()
    await member.linearizable()
    if (last !== undefined && leads(member)) yield last
  }
}

/** Without a backup all would be lost, back to the first moment that the store still knows of. */
function oldestTimeOf(member: Member): number {
  const ofTerms = member.termHistory.terms.map(([, , time]) => time)
  const times = [...ofTerms, member.store.stamps.firstFrom(0)?.time ?? 0]
  return Math.min(member.time(), ...times.filter((time) => time > 0))
}

/** The name of a backup has no finer time. */
export function wholeSeconds(milliseconds: number): number {
  return Math.floor(milliseconds / 1000) * 1000
}

/** Whether a member believes that it leads. */
export function leads(member: Member): boolean {
  return member.leader() === member.identity.id
}
