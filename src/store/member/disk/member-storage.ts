import type { MemberDataDisk } from '../../../base/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import type { StateMachine } from '../../state/apply/index.ts'
import type { OpenedStateMachine } from './state.ts'
import { VoteFile } from './vote-file.ts'

/**
 * A member's open data: the Raft log, the vote file and the current state.
 *
 * Installing a snapshot replaces the state. Read `state` and `machine` on each use: a stored
 * reference goes stale, and keeps the old state in memory.
 */
export class MemberStorage {
  readonly raftLog: DurableLog
  readonly voteFile: VoteFile
  #state: OpenedStateMachine

  constructor(disk: MemberDataDisk, raftLog: DurableLog, state: OpenedStateMachine) {
    this.raftLog = raftLog
    this.voteFile = new VoteFile(disk, raftLog)
    this.#state = state
  }

  get state(): OpenedStateMachine {
    return this.#state
  }

  get machine(): StateMachine {
    return this.#state.machine
  }

  /** Switches to a state received from a peer. The counters behind the metrics carry over. */
  replaceState(next: OpenedStateMachine): void {
    next.machine.store.counts.takeOver(this.machine.store.counts)
    next.machine.lessor.takeOverCounts(this.machine.lessor)
    this.#state = next
  }
}
