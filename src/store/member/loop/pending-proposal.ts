import { REQUEST_COST, Later } from '../../../base/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import type { Caller } from '../api.ts'
import type { LoadAccount } from '../load/accounts.ts'

/** The cost of each operation of a transaction, beyond its bytes. */
const OPERATION_COST = REQUEST_COST / 4

/** One request: both the proposal for Raft and the result that its caller waits for. */
export class PendingProposal extends Later<ApplyReply> {
  readonly type = 'normal'
  /** Its position among all requests since the member started. */
  readonly sequence: number
  readonly caller: Caller
  /** Undefined for the member's own requests. */
  readonly account: LoadAccount | undefined
  /** When it arrived, on the monotonic clock. */
  readonly arrivedAt: number
  readonly cost: number
  /** Emptied when the request is answered, since a queue may keep the request for longer. */
  data: Uint8Array
  /** It waits for its client's turn, then for a turn of Raft, and then for its entry. */
  stage: 'held' | 'queued' | 'proposed' | 'answered' = 'queued'
  /** The term in which it was last handed to Raft. */
  proposedTerm = 0
  /** Its position in the `WriteWindow`; 0 if it is not counted there. */
  position = 0

  constructor(
    sequence: number,
    data: Uint8Array,
    caller: Caller,
    account: LoadAccount | undefined,
    arrivedAt: number,
    operations: number,
  ) {
    super()
    this.sequence = sequence
    this.data = data
    this.caller = caller
    this.account = account
    this.arrivedAt = arrivedAt
    this.cost = REQUEST_COST + operations * OPERATION_COST + data.length
  }
}
