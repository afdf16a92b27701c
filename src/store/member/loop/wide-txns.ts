import { Later } from '../../../base/index.ts'
import type { Init, TxnRequest } from '../../../proto/index.ts'
import type { ApplyReply } from '../../state/apply/index.ts'
import { MvccError } from '../../state/mvcc/index.ts'
import type { Caller, ProposedRequest } from '../api.ts'
import type { PeerCalls } from './peer-calls.ts'
import type { Proposer } from './proposer.ts'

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
 * Proposes a transaction, and again with the mark `wideTxn` if it reads more than `TXN_KEYS_MAX`
 * keys. An entry without the mark keeps that limit, so that a replay of an old log has the old
 * outcome. The mark is not set at once, because a member of 0.6.0 truncates its log after each
 * marked entry while a peer is down.
 */
export function proposeWide(
  proposer: Proposer,
  request: ProposedRequest,
  caller: Caller,
): Later<ApplyReply> {
  const outcome = new Later<ApplyReply>()
  const onValue = (reply: ApplyReply): void => outcome.settle(reply)
  const fail = (error: unknown): void => outcome.fail(error)
  const onError = (error: unknown): void => {
    if (!(error instanceof MvccError) || error.code !== 'tooManyOps') return fail(error)
    // This runs while the entry is applied, which is no time to propose.
    Promise.resolve()
      .then(() => proposer.propose({ ...request, wideTxn: {} }, caller))
      .then(onValue, fail)
  }
  proposer.propose(request, caller).listen({ onValue, onError })
  return outcome
}

/** A member of 0.6.0 sets the mark only if all its peers answer this call. */
export function serveWideTxns(peerCalls: PeerCalls): void {
  peerCalls.serve({ name: 'member/wide-txns' }, () => {})
}
