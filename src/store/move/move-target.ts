import { encodeJson, sleep, type Log } from '../../base/index.ts'
import type { RunningMember } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import type { Init, MoveRequest } from '../../proto/index.ts'
import type { EtcdMoveRecord } from '../state/apply/index.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import type { EtcdMoveProgress } from './protocol.ts'

/** What a move has of the process that it runs in. */
export interface EtcdMoveHost {
  readonly member: RunningMember
  readonly flags: MemberSettings
  /** The member's directory. */
  readonly folder: string
  readonly log: Log
}

/** Keelson's side of a move, for one term of its leader. */
export class MoveTarget implements EtcdMoveHost {
  readonly member: RunningMember
  readonly flags: MemberSettings
  readonly folder: string
  readonly log: Log
  readonly term: number
  /** Aborts when the term ends. */
  readonly signal: AbortSignal
  /** The long work that is under way, for the status. */
  progress: EtcdMoveProgress | undefined

  constructor({ member, flags, folder, log }: EtcdMoveHost, signal: AbortSignal) {
    this.member = member
    this.flags = flags
    this.folder = folder
    this.log = log
    this.term = member.term()
    this.signal = signal
  }

  get record(): EtcdMoveRecord | undefined {
    return this.member.move.record
  }

  /** Resolves once the step is applied here. */
  async propose(step: Omit<Init<MoveRequest>, 'term'>): Promise<void> {
    await this.member.propose({ move: { ...step, term: this.term } }, this.signal)
  }

  async advance(record: EtcdMoveRecord): Promise<void> {
    await this.propose({ record: encodeJson(record) })
    const { phase, attempt, failure } = record
    const fields = { phase, attempt, revision: this.member.store.revision }
    if (failure === undefined) this.log.info('the move from etcd has reached a new phase', fields)
    else this.log.warn('the cut-over was aborted', { ...fields, reason: failure })
  }

  sleep(ms: number): Promise<void> {
    return sleep(realClock, ms, this.signal)
  }
}
