import type { ApplyReply } from '../../state/apply/index.ts'
import { Later } from '../../../base/index.ts'
import { MemberError, TOO_MANY_REQUESTS, type Caller, type ProposedRequest } from '../api.ts'
import type { MemberContext } from '../context.ts'
import { LIMITS } from '../limits.ts'
import type { LoadAccount } from '../load/accounts.ts'
import { Measure } from '../load/counts.ts'
import type { LoadLedger } from '../load/load-ledger.ts'
import { operationsOf, writtenBytesOf } from '../load/request-keys.ts'
import type { Replication } from './replication.ts'
import { RequestEncoder } from './request-encoder.ts'

/** The check of space that a write must pass. */
export interface StorageQuotaCheck {
  /** The refusal of a request for which there is no space; undefined admits it. */
  refuse(request: ProposedRequest): Later<ApplyReply> | undefined
}

/** Admits write requests: checks limits, load, quota and size, then queues them for Raft. */
export class Proposer {
  readonly #context: MemberContext
  readonly #replication: Replication
  readonly #quota: StorageQuotaCheck
  readonly #load: LoadLedger
  readonly #encoder = new RequestEncoder()

  constructor(
    context: MemberContext,
    replication: Replication,
    quota: StorageQuotaCheck,
    load: LoadLedger,
  ) {
    this.#context = context
    this.#replication = replication
    this.#quota = quota
    this.#load = load
  }

  /** See `Member.propose`. A request that is refused here is never applied. */
  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply> {
    try {
      const refusal = this.#replication.unavailable()
      if (refusal !== undefined) return Later.failed(refusal)
      if (caller.peer === undefined) return this.#admit(request, caller, undefined)
      const account = isLimited(request)
        ? this.#load.admit(caller, request, writtenBytesOf(request))
        : this.#load.connectionOf(caller)
      if (account === undefined) return Later.failed(TOO_MANY_REQUESTS)
      return this.#admit(request, caller, account)
    } catch (error) {
      return Later.failed(error)
    }
  }

  #admit(
    request: ProposedRequest,
    caller: Caller,
    account: LoadAccount | undefined,
  ): Later<ApplyReply> {
    const { options, storage } = this.#context
    const { loop, proposals } = this.#replication
    const author = storage.machine.auth.enabled ? caller.author : undefined
    // A full disk is the only log failure that a member survives.
    if (loop.writer.stopped) {
      // Clients treat NOSPACE on Authenticate as fatal; Unavailable makes them try another member.
      const code = request.authenticate === undefined ? 'noSpace' : 'stopped'
      return Later.failed(new MemberError(code, 'the disk is full'))
    }
    if (proposals.isCrowdedFor(account, loop.backlog > LIMITS.applyBacklogEntries)) {
      account?.add(Measure.refused, 1)
      return Later.failed(TOO_MANY_REQUESTS)
    }
    const refused = this.#quota.refuse(request)
    if (refused !== undefined) return refused
    const data = this.#encoder.encode(request, proposals.newId(), author)
    // A move copies revisions that another etcd has committed, whatever their size.
    if (data.length > options.maxRequestBytes && request.move === undefined) {
      const text = `a request of ${data.length} bytes is too large`
      return Later.failed(new MemberError('requestTooLarge', text))
    }
    const applied = proposals.add(data, caller, account, operationsOf(request.txn))
    loop.schedule()
    return applied
  }
}

/** Whether the operator's limits apply. None refuses a login or the end of a lease. */
function isLimited({ put, txn, deleteRange, leaseGrant }: ProposedRequest): boolean {
  return (put ?? txn ?? deleteRange ?? leaseGrant) !== undefined
}
