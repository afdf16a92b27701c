import type { Random } from '../../../base/index.ts'
import type { ConfState, Entry, SnapshotMeta } from '../../../store/raft/core/index.ts'
import { between } from '../draw.ts'
import type { RaftChecker } from './raft-checker.ts'

const NOTHING: SnapshotMeta = {
  index: 0,
  term: 0,
  conf: { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false },
}

/** A member's state machine, reduced to its applied position and configuration. */
export class SimRaftStateMachine {
  #now = NOTHING
  /** The position that is certainly durable. */
  #synced = NOTHING
  /** As of the last truncation of the log. */
  #truncated = NOTHING

  get now(): SnapshotMeta {
    return this.#now
  }

  get truncated(): SnapshotMeta {
    return this.#truncated
  }

  apply({ index, term }: Entry, conf: ConfState): void {
    this.#now = { index, term, conf }
  }

  /** Replaces the state with a durable snapshot. */
  restore(snapshot: SnapshotMeta): void {
    this.#now = snapshot
    this.#synced = snapshot
    this.#truncated = snapshot
  }

  /** Makes the state durable, so that the log can be truncated. */
  sync(): void {
    this.#synced = this.#now
    this.#truncated = this.#now
  }

  /** Rolls back to a random position since the last sync, because applies are not synced. */
  crash(random: Random, checker: RaftChecker): void {
    const index = between(random, this.#synced.index, this.#now.index)
    if (index > this.#synced.index) {
      const conf = checker.confAt(index) ?? NOTHING.conf
      this.#synced = { index, term: checker.termOf(index), conf }
    }
    this.#now = this.#synced
  }
}
