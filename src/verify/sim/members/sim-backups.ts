import { ArchiveError, surveyBackups } from '../../../store/backup/archive/index.ts'
import { ChangeArchive, takeSnapshot } from '../../../store/backup/changes/index.ts'
import { LeaderBackups } from '../../../store/backup/schedule/index.ts'
import { seededRandom, sleep, type Random } from '../../../base/index.ts'
import type { RunningMember } from '../../../store/member/index.ts'
import { STORAGE_VERSION } from '../../../store/server/index.ts'
import { between, chance, pick } from '../draw.ts'
import type { SimHost } from '../host.ts'
import type { SimWorld } from '../sim-world.ts'
import { MemoryBucket } from './memory-bucket.ts'

/** The continuous backup of a run. Times are virtual milliseconds. */
export interface SimBackupPlan {
  readonly changesMs: number
  readonly snapshotMs: number
  readonly keep: number
  /** Mean time between two changes of the bucket's health. */
  readonly faultEveryMs: number
}

type BucketHealth = 'well' | 'slow' | 'absent' | 'losesAnswers'
const HEALTHS: readonly BucketHealth[] = ['well', 'well', 'slow', 'absent', 'losesAnswers']

/** Runs the members' real backups against one bucket, which has faults of its own. */
export class SimBackups {
  readonly files = new Map<string, Buffer>()
  /** The files as a loss of all members would have left them, at each change of the health. */
  readonly earlier: Map<string, Buffer>[] = []
  readonly #world: SimWorld
  readonly #plan: SimBackupPlan
  readonly #random: Random
  readonly #running = new WeakMap<RunningMember, LeaderBackups>()
  #health: BucketHealth = 'well'
  #isHealed = false

  constructor(world: SimWorld, plan: SimBackupPlan) {
    this.#world = world
    this.#plan = plan
    this.#random = seededRandom(world.seed * 1000 + 901)
    this.#changeHealthLater()
  }

  /** Starts the backups of a member. They end with its process. */
  start(member: RunningMember, { clock, log }: SimHost): void {
    const { changesMs: intervalMs, snapshotMs, keep } = this.#plan
    const place = new MemoryBucket(this.files, async (effect) => {
      await sleep(clock, this.#delayMs())
      if (this.#health === 'absent') throw new ArchiveError('unreachable', 'the bucket is absent')
      const result = effect()
      await sleep(clock, this.#delayMs())
      if (this.#health !== 'losesAnswers' || chance(this.#random, 0.8)) return result
      throw new ArchiveError('unreachable', 'the answer of the bucket was lost')
    })
    const backups = new LeaderBackups({
      member,
      clock,
      log,
      schedule: { next: (last) => last + snapshotMs, longestGapMs: snapshotMs },
      last: { time: 0, bytes: 0 },
      changes: { archive: new ChangeArchive(place, async () => undefined), intervalMs },
      storageVersion: STORAGE_VERSION,
      survey: (now, verified) => surveyBackups(place, now, verified),
      take: (order, snapshot, signal) => {
        return takeSnapshot(place, { ...order, keep, keysDir: undefined }, snapshot, signal)
      },
      remember: async () => {},
    })
    this.#running.set(member, backups)
  }

  /** Ends the faults of the bucket. */
  heal(): void {
    this.#isHealed = true
    this.#health = 'well'
  }

  /** Whether a leader reports that a loss of all disks would lose nothing. */
  isSavedBy(leader: RunningMember | undefined): boolean {
    return leader !== undefined && this.#running.get(leader)?.saver?.unsavedSince() === Infinity
  }

  #delayMs(): number {
    return between(this.#random, 1, this.#health === 'slow' ? 600 : 10)
  }

  #changeHealthLater(): void {
    this.#world.clock.after(2 * this.#plan.faultEveryMs * this.#random.next(), () => {
      if (this.#isHealed) return
      this.earlier.push(new Map(this.files))
      this.#health = pick(this.#random, HEALTHS)
      this.#world.note(`the bucket is now ${this.#health}`)
      this.#changeHealthLater()
    })
  }
}
