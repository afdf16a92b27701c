import { DiskError, type Disk } from '../../base/index.ts'
import { NOBODY, type RaftStatus } from '../../raft/core/index.ts'
import { readChecksummed, checksummedLine } from '../disk/checksummed-file.ts'
import type { World } from '../options.ts'

const CUT = 'cut'
/** What that file says where no more is known. */
const TORN = 'the log has lost its end'

/** So often a member says why no leader is elected. */
const EXPLAIN_MS = 10_000
const EXPLANATION =
  'the end of the log was cut, so the vote of this member counts only where all members vote: ' +
  'start those that are down; if one is gone for good or has lost its log, use keelson recover'

/** The member may have acknowledged more than its log has. */
export interface Cut {
  /** What is surely gone, in words. Undefined: a torn end, which may never have been whole. */
  readonly loss: string | undefined
}

/** Keeps a {@link Cut} for later lives. Durable when this resolves. */
export function noteCut(disk: Disk, loss?: string): Promise<void> {
  return disk.writeFile(CUT, checksummedLine(loss ?? TORN))
}

/** That of this life, or of one that ended before the log was whole again; else undefined. */
export async function readCut(disk: Disk): Promise<Cut | undefined> {
  const found = await readChecksummed(disk, CUT)
  return found && { loss: found.line === TORN ? undefined : found.line }
}

/** The only voter has nobody who brings a loss back: to go on without it is a person's decision. */
export function lossOfLoneMember(loss: string): DiskError {
  const advice = 'restore a backup, or go on with what is left: keelson recover --apply DATA-DIR'
  return new DiskError('damaged', `${loss}; ${advice}`)
}

/** The member has all again that it may have acknowledged. */
export function forgetCut(disk: Disk): Promise<void> {
  return disk.remove(CUT)
}

/** Follows a member that began with a cut log, until a leader has made that good. */
export class CutLog {
  readonly #world: World
  #explainedAt: number
  #isMended = false

  constructor(world: World) {
    this.#world = world
    this.#explainedAt = world.clock.now()
  }

  /** True once: as soon as the cut may be forgotten. What is applied is durable in the log. */
  isJustMended({ cutTerm, leader }: RaftStatus, appliedTerm: number): boolean {
    if (cutTerm === 0 || this.#isMended) return false
    const { clock, log } = this.#world
    this.#isMended = appliedTerm > cutTerm
    if (this.#isMended) log.info('the log that was cut has caught up with a new leader')
    else if (leader === NOBODY && clock.now() - this.#explainedAt >= EXPLAIN_MS) {
      this.#explainedAt = clock.now()
      log.warn(EXPLANATION)
    }
    return this.#isMended
  }
}
