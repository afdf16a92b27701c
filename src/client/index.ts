/**
 * client: a typed etcd v3 client, and the entry point of `import ... from 'keelson'`.
 *
 * The files at the top are etcd's calls on keys and leases. `key-namespace.ts` adds the recipes,
 * and `client.ts` the calls on the cluster.
 *
 * - calls/: selects endpoints, logs in, retries where that is safe, and ties calls to one store.
 * - cluster/: members, snapshots, users and roles.
 * - values/: typed values, and transactions that retry themselves.
 * - locks/: locks and elections.
 * - live/: live copies of a prefix, and service discovery.
 * - past/: reads the history of keys and rewinds them.
 *
 * Invariants: a write is retried only if it provably was not sent or is idempotent; otherwise its
 * outcome is reported as unknown. A watch delivers every event once, in order and in whole
 * revisions, or reports a compaction. Nothing that was learned from one store is continued on
 * another. Only `connect.ts` knows the real clock, randomness and network, so the simulator runs
 * the same code. The client loads no part of the server.
 */
/// <reference types="node" preserve="true" />
export type { StoreAncestor, StoreIdentity, StoreOrigin } from '../base/index.ts'
export type { RequestOptions } from './calls/retrying-caller.ts'
export { Credentials, type Login } from './calls/credentials.ts'
export type { OpenChannel } from './calls/endpoint-selector.ts'
export { UNHEALTHY } from './calls/verdict.ts'
export type { WireCallOptions } from './calls/wire-call.ts'
export { Client } from './client.ts'
export type { AuthClient, KeyAccess, KeyPermission } from './cluster/auth-client.ts'
export type { MemberInfo, MemberStatus } from './cluster/cluster.ts'
export type { MemberAddition, MembersChange, Membership } from './cluster/membership.ts'
export type { SnapshotPiece } from './cluster/snapshot.ts'
export { compare, type Comparison, type Condition } from './compare.ts'
export { connect, type ClientOptions, type TlsOptions } from './connect.ts'
export type { DeleteOptions, DeleteResult } from './delete.ts'
export { ClientError, CompactedError, isCompacted, type ClientErrorCode } from './error.ts'
export { isTooLarge, unlessUnimplemented } from './error.ts'
export type { KeepAlive, KeepAliveEnd, KeepAliveOptions } from './keep-alive.ts'
export type { GetOptions } from './key-calls.ts'
export { KeyValue } from './key-value.ts'
export { between, fromKey, isInSpan, prefix, type Bytes, type KeySpan, type Keys } from './keys.ts'
export type { GrantedLease, LeaseClient, LeaseState } from './lease-client.ts'
export type { LiveChange, LiveCopy, LiveCopyOptions } from './live/live-copy.ts'
export type { RegisterOptions, Registration } from './live/registration.ts'
export type { ServiceEndpoint } from './live/service-endpoint.ts'
export { claim, observe, release, type Claim, type WonClaim } from './locks/claim.ts'
export type { ElectOptions, Leadership } from './locks/election.ts'
export { LockError, type LockErrorCode } from './locks/lock-error.ts'
export type { HeldLock, LockOptions } from './locks/lock.ts'
export type { KeyNamespace } from './key-namespace.ts'
export { op, type Op, type OpResult } from './op.ts'
export { pages, type PagesOptions } from './pages.ts'
export * from './past/index.ts'
export type { PutOptions, PutResult } from './put.ts'
export type {
  RangeCallOptions,
  RangeOptions,
  RangeOrder,
  RangeResult,
  RangeSortBy,
} from './range.ts'
export type { RevisionBatch, WatchEvent, WatchMessage } from './revision-batcher.ts'
export type { Txn, TxnResult } from './txn.ts'
export { ValueError, values, type ValueFormat } from './values/formats.ts'
export { ConflictError, type Transaction } from './values/transaction.ts'
export type { TypedKeys } from './values/typed-keys.ts'
export type { StandardSchema, Validator } from './values/validator.ts'
export type { Watch, WatchOptions } from './watch.ts'
