import { NOBODY, type RaftStatus } from '../../raft/core/index.ts'
import type { MemberDeps } from '../options.ts'

/** How often a member logs why no leader can be elected. */
const EXPLAIN_MS = 10_000
const EXPLANATION =
  'the end of the log was cut, so the vote of this member counts only where all members vote: ' +
  'start those that are down; if one is gone permanently or has lost its log, ' +
  'use keelson recover'

/** Tracks a member that started with a cut log, until a leader has repaired the log. */
export class CutLogRepair {
  readonly #deps: MemberDeps
  #explainedAt: number
  #isMended = false

  constructor(deps: MemberDeps) {
    this.#deps = deps
    this.#explainedAt = deps.clock.now()
  }

  /** Returns true once, when the marker can be removed. Applied entries are durable in the log. */
  isJustMended({ cutTerm, leader }: RaftStatus, appliedTerm: number): boolean {
    if (cutTerm === 0 || this.#isMended) return false
    const { clock, log } = this.#deps
    this.#isMended = appliedTerm > cutTerm
    if (this.#isMended) log.info('the log that was cut has caught up with a new leader')
    else if (leader === NOBODY && clock.now() - this.#explainedAt >= EXPLAIN_MS) {
      this.#explainedAt = clock.now()
      log.warn(EXPLANATION)
    }
    return this.#isMended
  }
}
