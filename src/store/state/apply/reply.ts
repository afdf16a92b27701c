import type { KeelsonError } from '../../../base/index.ts'
import type { TxnAnswer } from '../mvcc/index.ts'
import type {
  AlarmResponse,
  AuthenticateResponse,
  AuthUserAddResponse,
  CompactionResponse,
  DeleteRangeResponse,
  Init,
  Limits,
  LeaseGrantResponse,
  LeaseRevokeResponse,
  PutResponse,
} from '../../../proto/generated/messages.ts'

/**
 * The reply to a committed request. The field named like the request is set, or none if etcd
 * returns nothing. Headers hold only the revision; the services add the rest.
 */
export interface ApplyReply {
  readonly put?: Init<PutResponse>
  readonly deleteRange?: Init<DeleteRangeResponse>
  readonly txn?: TxnAnswer
  readonly compaction?: Init<CompactionResponse>
  readonly leaseGrant?: Init<LeaseGrantResponse>
  readonly leaseRevoke?: Init<LeaseRevokeResponse>
  readonly authenticate?: Init<AuthenticateResponse>
  /** The reply to any change of users, roles or auth, which is only a header. */
  readonly limitsSet?: Init<Limits>
  readonly authChange?: Init<AuthUserAddResponse>
  readonly alarm?: Init<AlarmResponse>
}

/** The outcome of an entry, equal on all members: its reply, or the error that rejected it. */
export type ApplyOutcome = { readonly reply: ApplyReply } | { readonly refusal: KeelsonError }
