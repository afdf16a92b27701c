import type { Random } from '../../../base/index.ts'
import type { MemberId, Message, Raft } from '../../../store/raft/core/index.ts'
import type { SimProcessRun } from '../sim-process-run.ts'
import type { RaftChecker } from './raft-checker.ts'
import type { RaftSimProfile } from './profile.ts'

/** What a simulated member needs from its cluster. */
export interface SimRaftMemberHost<Member> {
  readonly random: Random
  readonly profile: RaftSimProfile
  readonly checker: RaftChecker
  /** Replaces the core by one with a planted bug, in the tests of the checker. */
  readonly wrap: (raft: Raft, id: MemberId) => Raft
  /** Calls `fire` after `units` of virtual time, unless the process has ended by then. */
  later(life: SimProcessRun, units: number, fire: () => void): void
  send(message: Message): void
  /** A new term or vote of `member` has just become durable. */
  voted(member: Member): void
  /** Adds a trace line. `line` is called only if tracing is on. */
  note(line: () => string): void
}
