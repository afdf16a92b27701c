import { EMPTY_BYTES, Later, tell } from '../../../base/index.ts'
import type { Init, TxnRequest } from '../../../proto/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import { MvccError } from '../../state/mvcc/index.ts'
import type { Caller, ProposedRequest } from '../api.ts'
import type { MemberContext } from '../context.ts'
import { askInTime, isUnknownCall, type PeerCalls } from './peer-calls.ts'
import type { Proposer } from './proposer.ts'

const ASK = 'member/wide-txns'
/** In a smaller store, 128 ranges over all keys stay below the limit. */
const ASK_AHEAD_FROM_KEYS = 750

/** Whether a transaction may meet the limit on the keys that it reads. */
export function readsSpans({ compare, success, failure }: Init<TxnRequest>): boolean {
  return compare?.some(hasEnd) === true || opsReadSpans(success) || opsReadSpans(failure)
}

function opsReadSpans(ops: Init<TxnRequest>['success']): boolean {
  return ops?.some((op) => op.requestTxn !== undefined || hasEnd(op.requestRange)) === true
}

function hasEnd(span: { readonly rangeEnd?: Uint8Array | undefined } | undefined): boolean {
  return (span?.rangeEnd?.length ?? 0) > 0
}

/**
 * Keelson 0.4 refuses a logged transaction that reads over 100,000 keys. Such an entry must have
 * that outcome in every version, or members would diverge in an upgrade or a replay. So it is
 * proposed again with a mark, once every member has said that it knows the mark. For a member that
 * is down, the answer from its last connection counts, and the entry then leaves the log at once.
 */
export class WideTxns {
  readonly #context: MemberContext
  readonly #proposer: Proposer
  readonly #peerCalls: PeerCalls
  /** For each peer, the connection on which it was last asked, and whether it knows the mark. */
  readonly #answers = new Map<bigint, { upSince: number; knowsMark: Promise<boolean> }>()

  constructor(
    context: MemberContext,
    proposer: Proposer,
    peerCalls: PeerCalls,
  ) {
    this.#context = context
    this.#proposer = proposer
    this.#peerCalls = peerCalls
    peerCalls.serve(ASK, async () => EMPTY_BYTES)
  }

  /** Called at each tick of Raft. Asks the peers while they are up. */
  ticked(): void {
    if (this.#context.storage.machine.store.keyCount < ASK_AHEAD_FROM_KEYS) return
    for (const { id, upSince } of this.#context.transport.peers()) {
      if (upSince === undefined || this.#answers.get(id)?.upSince === upSince) continue
      const knowsMark = this.#ask(id).then((answer) => {
        // Without an answer, the next tick asks again.
        if (answer === undefined) this.#answers.delete(id)
        return answer === true
      })
      this.#answers.set(id, { upSince, knowsMark })
    }
  }

  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply> {
    const outcome = new Later<ApplyReply>()
    const onValue = (reply: ApplyReply): void => outcome.settle(reply)
    const fail = (error: unknown): void => outcome.fail(error)
    const onError = (error: unknown): void => {
      if (!(error instanceof MvccError) || error.code !== 'tooManyOps') return fail(error)
      const again = () => this.#proposer.propose({ ...request, wideTxn: {} }, caller)
      this.#allKnowMark()
        .then((isKnown) => (isKnown ? tell(again(), { onValue, onError: fail }) : fail(error)))
        .catch(fail)
    }
    this.#proposer.propose(request, caller).listen({ onValue, onError })
    return outcome
  }

  async #allKnowMark(): Promise<boolean> {
    const answers = this.#context.transport.peers().map(async ({ id, upSince }) => {
      const last = this.#answers.get(id)
      const isSameProcess = upSince === undefined || upSince === last?.upSince
      return (isSameProcess && (await last?.knowsMark)) || this.#ask(id)
    })
    return (await Promise.all(answers)).every(Boolean)
  }

  /** Whether the peer knows the mark; undefined if it gives no answer. */
  async #ask(peer: bigint): Promise<boolean | undefined> {
    const { clock } = this.#context.deps
    try {
      await askInTime(clock, (signal) => this.#peerCalls.ask(peer, ASK, EMPTY_BYTES, signal))
      return true
    } catch (error) {
      return isUnknownCall(error) ? false : undefined
    }
  }
}
