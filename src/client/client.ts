import type { Random } from '../base/index.ts'
import type { Encodable, Method } from '../proto/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { AuthClient } from './cluster/auth-client.ts'
import {
  callCompact,
  callMembers,
  callMoveLeader,
  callStatus,
  type MemberInfo,
  type MemberStatus,
} from './cluster/cluster.ts'
import type { Keys } from './keys.ts'
import { KeyNamespace } from './key-namespace.ts'
import { Membership } from './cluster/membership.ts'
import { callGetAt, type GetAtOptions, type GetAtResult } from './past/get-at.ts'
import { callHistory, type HistoryEntry, type HistoryOptions } from './past/history.ts'
import type { PastTime } from './past/point.ts'
import { callPlanRewind, type KeyRewind, type RewindOptions } from './past/rewind.ts'
import { callSnapshot, type SnapshotPiece } from './cluster/snapshot.ts'
import { callWire, streamWire, type WireCallOptions } from './calls/wire-call.ts'
import { checkedOptions } from './options.ts'

/**
 * A client of an etcd v3 cluster. Calls fail over to other endpoints and are retried where that is
 * safe. They reject only with a ClientError, with a TypeError for a key, value or id of a wrong
 * type, or with an EncodeError for a number out of range. Those that read the past also reject
 * with a PastError, and with the errors of an archive. Recipes name their further errors.
 */
export class Client extends KeyNamespace implements Disposable, AsyncDisposable {
  /** Manages users and roles. */
  readonly auth: AuthClient
  /** Adds, removes, updates and promotes members. */
  readonly membership: Membership
  readonly #caller: RetryingCaller

  constructor(caller: RetryingCaller, random: Random) {
    super(caller, random)
    this.#caller = caller
    this.auth = new AuthClient(caller)
    this.membership = new Membership(caller)
  }

  /** The URLs of the endpoints. */
  get endpoints(): readonly string[] {
    return this.#caller.endpoints.all.map(({ url }) => url)
  }

  /** Discards the history before `revision`. With `physical`, waits until the space is freed. */
  async compact(
    revision: number,
    options: RequestOptions & { readonly physical?: boolean | undefined } = {},
  ): Promise<void> {
    return callCompact(this.#caller, revision, checkedOptions('compact', options))
  }

  /** Yields the changes of keys with their times and users, the oldest first, and ends. */
  history(keys: Keys, options: HistoryOptions = {}): AsyncGenerator<HistoryEntry, void, void> {
    return callHistory(this.#caller, keys, checkedOptions('history', options))
  }

  /** Reads a key or a span of keys as they were at a time or a revision. */
  async getAt(keys: Keys, when: PastTime, options: GetAtOptions = {}): Promise<GetAtResult> {
    return callGetAt(this.#caller, keys, when, checkedOptions('getAt', options))
  }

  /** Plans how to put keys back as they were. Nothing changes before the plan's `apply`. */
  async planRewind(keys: Keys, to: PastTime, options: RewindOptions = {}): Promise<KeyRewind> {
    return callPlanRewind(this.#caller, this.lease, keys, to, checkedOptions('planRewind', options))
  }

  /** Makes any unary etcd call with raw messages, for RPCs that have no method here. */
  call<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options: WireCallOptions = {},
  ): Promise<Res> {
    return callWire(this.#caller, method, request, options)
  }

  /** Makes any server-streaming call; see {@link streamWire}. */
  stream<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    options: RequestOptions = {},
  ): AsyncIterable<Res> {
    return streamWire(this.#caller, method, request, options)
  }

  /** Lists the members. The read is linearizable unless `serializable` is set. */
  async members(
    options: RequestOptions & { readonly serializable?: boolean | undefined } = {},
  ): Promise<readonly MemberInfo[]> {
    return callMembers(this.#caller, checkedOptions('members', options))
  }

  /** Asks the member at `endpoint` for its status, once. It need not be one of the endpoints. */
  status(endpoint: string, options: RequestOptions = {}): Promise<MemberStatus> {
    return callStatus(this.#caller, endpoint, options)
  }

  /** Streams one member's state as an etcd snapshot file. */
  snapshot(options: RequestOptions = {}): AsyncGenerator<SnapshotPiece, void, void> {
    return callSnapshot(this.#caller, options)
  }

  /** Transfers leadership to `target`. The member at `endpoint` must be the leader. */
  moveLeader(endpoint: string, target: bigint, options: RequestOptions = {}): Promise<void> {
    return callMoveLeader(this.#caller, endpoint, target, options)
  }

  /**
   * Ends watches, live copies and lease renewals, and closes all connections, at once. Running
   * calls may fail. Open locks and registrations remain in the store until their TTL is over.
   */
  close(): void {
    this.#caller.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  /**
   * Removes the registered endpoints, aborts the callbacks of locks and elections, and releases
   * them. Closes the client when that is done, or after the client's `timeoutMs`.
   */
  async end(): Promise<void> {
    const { lifetime, clock, defaults } = this.#caller
    await lifetime.stopRecipes(clock, defaults.timeoutMs)
    this.#caller.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.end()
  }
}
