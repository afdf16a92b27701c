import type { Random } from '../base/index.ts'
import type { WatchResponse } from '../proto/index.ts'
import type { RequestOptions, RetryingCaller } from './calls/retrying-caller.ts'
import { StoreBond } from './calls/store-bond.ts'
import { callDelete, type DeleteOptions, type DeleteResult } from './delete.ts'
import type { KeyValue } from './key-value.ts'
import { prefix, toBytes, type Bytes, type Keys } from './keys.ts'
import { LeaseClient } from './lease-client.ts'
import { callPut, type PutOptions, type PutResult } from './put.ts'
import { callRange, type RangeCallOptions, type RangeOptions, type RangeResult } from './range.ts'
import { RevisionBatcher } from './revision-batcher.ts'
import { Txn } from './txn.ts'
import { RawWatchReader } from './watch-reader.ts'
import { Watch, type WatchOptions } from './watch.ts'
import { checkedOptions } from './options.ts'

/** Options for reading one key. */
export type GetOptions = RequestOptions & Pick<RangeOptions, 'revision' | 'serializable'>

/** What locks, live copies and the other recipes are built from. */
export interface RecipeDeps {
  readonly keys: KeyCalls
  readonly caller: RetryingCaller
  readonly random: Random
}

/** Calls that all go to one store: the one that answers the first of them. */
export interface BoundKeys {
  readonly keys: KeyCalls
  /** Aborts with ClientError `storeReplaced` once another store has answered. */
  readonly replaced: AbortSignal
}

/** etcd's calls on keys and leases. */
export class KeyCalls {
  readonly lease: LeaseClient
  readonly #caller: RetryingCaller
  readonly #random: Random

  /** The calls of `keys` with a new bond. It is static, so that a client does not offer it. */
  static bound(keys: KeyCalls): BoundKeys {
    const bond = new StoreBond('store')
    return { keys: new KeyCalls(keys.#caller.boundBy(bond), keys.#random), replaced: bond.broken }
  }

  constructor(caller: RetryingCaller, random: Random) {
    this.#caller = caller
    this.#random = random
    this.lease = new LeaseClient(caller, random)
  }

  /** Reads one key. Resolves with undefined if it does not exist. */
  async get(key: Bytes, options: GetOptions = {}): Promise<KeyValue | undefined> {
    const { kvs } = await callRange(this.#caller, toBytes(key), checkedOptions('get', options))
    return kvs[0]
  }

  /** Reads all keys that begin with `start`. */
  async getPrefix(start: Bytes, options: RangeCallOptions = {}): Promise<RangeResult> {
    return callRange(this.#caller, prefix(start), checkedOptions('range', options))
  }

  /** Reads a key or a span of keys. */
  async range(keys: Keys, options: RangeCallOptions = {}): Promise<RangeResult> {
    return callRange(this.#caller, keys, checkedOptions('range', options))
  }

  async put(
    key: Bytes,
    value: Bytes,
    options: PutOptions & RequestOptions = {},
  ): Promise<PutResult> {
    return callPut(this.#caller, key, value, checkedOptions('put', options))
  }

  async delete(keys: Keys, options: DeleteOptions & RequestOptions = {}): Promise<DeleteResult> {
    return callDelete(this.#caller, keys, checkedOptions('delete', options))
  }

  /** Starts building a transaction. Its `commit` sends it. */
  txn(): Txn {
    return new Txn(this.#caller)
  }

  /** Starts watching keys. */
  watch(keys: Keys, options: WatchOptions = {}): Watch {
    return new Watch(
      this.#caller,
      keys,
      checkedOptions('watch', options),
      new RevisionBatcher(options.startRevision ?? 0),
    )
  }

  /** Like `watch`, but yields etcd's raw responses, without repeated events. */
  watchResponses(keys: Keys, options: WatchOptions = {}): Watch<WatchResponse> {
    return new Watch(
      this.#caller,
      keys,
      checkedOptions('watch', options),
      new RawWatchReader(options.startRevision ?? 0),
    )
  }
}
