import { EMPTY_BYTES, Later, tell, type Clock } from '../../base/index.ts'
import type { Init, TxnRequest } from '../../proto/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import { MvccError } from '../../state/mvcc/index.ts'
import type { Caller, Member, ProposedRequest } from '../api.ts'
import type { PeerCalls } from './peer-calls.ts'
import type { Proposer } from './proposer.ts'

const ASK = 'member/wide-txns'
const ANSWER_MS = 2000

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
 * proposed again with a mark, once every member has said that it knows the mark.
 */
export class WideTxns {
  readonly #member: Pick<Member, 'identity' | 'members'>
  readonly #proposer: Proposer
  readonly #peerCalls: PeerCalls
  readonly #clock: Clock

  constructor(
    member: Pick<Member, 'identity' | 'members'>,
    proposer: Proposer,
    peerCalls: PeerCalls,
    clock: Clock,
  ) {
    this.#member = member
    this.#proposer = proposer
    this.#peerCalls = peerCalls
    this.#clock = clock
    peerCalls.serve(ASK, async () => EMPTY_BYTES)
  }

  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply> {
    const outcome = new Later<ApplyReply>()
    const onValue = (reply: ApplyReply): void => outcome.settle(reply)
    const fail = (error: unknown): void => outcome.fail(error)
    const onError = (error: unknown): void => {
      if (!(error instanceof MvccError) || error.code !== 'tooManyOps') return fail(error)
      const again = () => this.#proposer.propose({ ...request, wideTxn: {} }, caller)
      this.#askPeers().then(
        () => tell(again(), { onValue, onError: fail }),
        () => fail(error),
      )
    }
    this.#proposer.propose(request, caller).listen({ onValue, onError })
    return outcome
  }

  async #askPeers(): Promise<void> {
    const peers = this.#member.members().filter(({ ID }) => ID !== this.#member.identity.id)
    const limit = new AbortController()
    const timer = this.#clock.after(ANSWER_MS, () => limit.abort())
    const asked = peers.map(({ ID }) => this.#peerCalls.ask(ID, ASK, EMPTY_BYTES, limit.signal))
    await Promise.all(asked).finally(() => timer.cancel())
  }
}
