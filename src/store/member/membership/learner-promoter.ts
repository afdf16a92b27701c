import { errorText } from '../../../base/index.ts'
import { hasRun, type StoredMemberRecord } from '../../state/membership/index.ts'
import type { MemberContext } from '../context.ts'
import type { RaftLoop } from '../loop/raft-loop.ts'

export interface LearnerPromoterHost extends MemberContext {
  readonly loop: RaftLoop
}

/**
 * Promotes joining members on the leader. A member gets its vote once it runs and has what was
 * committed an election timeout ago (thesis 4.2.1), so that promotion costs no availability.
 */
export class LearnerPromoter {
  readonly #host: LearnerPromoterHost
  readonly #give: (id: bigint) => Promise<void>
  /** A commit index sampled in this term, at most an election timeout ago. */
  #mark = { term: 0, at: 0, commit: 0 }
  #busy = false

  /** `give` proposes the change that promotes a member. */
  constructor(host: LearnerPromoterHost, give: (id: bigint) => Promise<void>) {
    this.#host = host
    this.#give = give
  }

  /** Called once per heartbeat interval. */
  ticked(): void {
    const { loop, options, deps } = this.#host
    const { commit, conf, progress, role, term } = loop.status
    if (role !== 'leader' || conf.learners.length === 0 || this.#busy) return
    const mark = this.#mark
    const now = deps.clock.now()
    if (mark.term !== term || now - mark.at >= options.electionMs) {
      this.#mark = { term, at: now, commit }
    }
    if (mark.term !== term) return
    const ready = progress.find(
      ({ id, learner, matched, recentActive }) =>
        learner && recentActive && matched >= mark.commit && this.#isDue(id),
    )
    if (ready !== undefined) void this.#promote(ready.id)
  }

  #isDue(id: bigint): boolean {
    const { options } = this.#host
    const member = this.#host.storage.machine.cluster.member(id)
    if (member === undefined || !isWanted(member, options.autoPromoteLearners)) return false
    const peers = this.#host.transport.peers()
    // Wait until it has published itself, so that it is not taken for new if it loses its data.
    return hasRun(member) && peers.some((peer) => peer.id === id && peer.upSince !== undefined)
  }

  async #promote(id: bigint): Promise<void> {
    const { log } = this.#host.deps
    const fields = { id: id.toString(16) }
    this.#busy = true
    try {
      await this.#give(id)
      log.info('a member has caught up and votes from now on', fields)
    } catch (error) {
      log.debug('a member could not be given its vote yet', { ...fields, error: errorText(error) })
    } finally {
      this.#busy = false
    }
  }
}

function isWanted({ isLearner, joining }: StoredMemberRecord, learnersToo: boolean): boolean {
  return joining === true || (isLearner && learnersToo)
}
