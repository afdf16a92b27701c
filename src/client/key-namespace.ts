import type { Random } from '../base/index.ts'
import type { RequestOptions, RetryingCaller } from './calls/retrying-caller.ts'
import { KeyCalls, type RecipeDeps } from './key-calls.ts'
import type { KeyValue } from './key-value.ts'
import { toBytes, type Bytes } from './keys.ts'
import { LiveCopy, type LiveCopyOptions } from './live/live-copy.ts'
import { Registration, type RegisterOptions } from './live/registration.ts'
import { endpointFormat, servicePrefix, type ServiceEndpoint } from './live/service-endpoint.ts'
import { holderOf } from './locks/claim.ts'
import { observeLeader, runElected, type ElectOptions, type Leadership } from './locks/election.ts'
import { runLocked, type HeldLock, type LockOptions } from './locks/lock.ts'
import { values, type ValueFormat } from './values/formats.ts'
import { transact, type Transaction } from './values/transaction.ts'
import { TypedKeys } from './values/typed-keys.ts'
import { checkedOptions } from './options.ts'

/** All that a program does with keys: with those of the whole store, or those under a prefix. */
export class KeyNamespace extends KeyCalls {
  readonly #deps: RecipeDeps

  constructor(caller: RetryingCaller, random: Random) {
    super(caller, random)
    this.#deps = { keys: this, caller, random }
  }

  /**
   * A view that puts `prefix` before each key, and removes it from each result. It shares the
   * client's connections, and ends with the client.
   */
  namespace(prefix: Bytes): KeyNamespace {
    return new KeyNamespace(this.#deps.caller.within(toBytes(prefix)), this.#deps.random)
  }

  /** Reads and writes the keys under `prefix` as values of one type. */
  typed<Value>(prefix: string, format: ValueFormat<Value>): TypedKeys<Value> {
    return new TypedKeys(this.#deps, prefix, format)
  }

  /**
   * Runs `work`, and commits its writes atomically if no key that it read has changed. Otherwise
   * `work` runs again, so it must have no other effect. After `timeoutMs` of conflicts, the call
   * rejects with a ConflictError.
   */
  async transact<Result>(
    work: (transaction: Transaction) => Result | Promise<Result>,
    options: RequestOptions = {},
  ): Promise<Result> {
    return transact(this.#deps, work, checkedOptions('request', options))
  }

  /**
   * Waits for the lock `name`, runs `work`, releases the lock, and resolves with the result. Each
   * call is exclusive, also within one process. Rejects with LockError `lost` if the lock was lost
   * before `work` ended.
   */
  async lock<Result>(
    name: string,
    work: (lock: HeldLock) => Result | Promise<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    return this.#deps.caller.lifetime.track(
      runLocked(this.#deps, name, work, checkedOptions('lock', options)),
    )
  }

  /**
   * Campaigns in the election `name` with `value`, and runs `lead` as the leader. After a lost
   * leadership, it campaigns again. Resolves when `lead` returns while it still leads, when
   * `options.signal` aborts, or when the client is closed.
   */
  async elect(
    name: string,
    value: Bytes,
    lead: (leadership: Leadership) => unknown,
    options: ElectOptions = {},
  ): Promise<void> {
    return this.#deps.caller.lifetime.track(
      runElected(this.#deps, name, value, lead, checkedOptions('elect', options)),
    )
  }

  /** The key and value of the election's leader or the lock's holder, if there is one. */
  async leader(name: string, options: RequestOptions = {}): Promise<KeyValue | undefined> {
    return (await holderOf(this, name, checkedOptions('request', options))).kv
  }

  /**
   * Yields the leader of an election, or undefined while it has none: first now, and then at each
   * change of the leader or its value, until `options.signal` aborts.
   */
  observe(
    name: string,
    options: Pick<RequestOptions, 'signal'> = {},
  ): AsyncGenerator<KeyValue | undefined, void, void> {
    return observeLeader(this.#deps, name, checkedOptions('observe', options).signal)
  }

  /** Loads the keys under `prefix`, as text by default, and keeps them current until `close`. */
  live(prefix: string, format?: undefined, options?: LiveCopyOptions): Promise<LiveCopy<string>>
  live<Value>(
    prefix: string,
    format: ValueFormat<Value>,
    options?: LiveCopyOptions,
  ): Promise<LiveCopy<Value>>
  async live<Value>(
    prefix: string,
    format?: ValueFormat<Value>,
    options: LiveCopyOptions = {},
  ): Promise<LiveCopy<Value> | LiveCopy<string>> {
    checkedOptions('live', options)
    if (format === undefined) return LiveCopy.open(this.#deps, prefix, values.text, options)
    return LiveCopy.open(this.#deps, prefix, format, options)
  }

  /** Lists `address` as an endpoint of `service`, until `close` or the end of the process. */
  async register(
    service: string,
    address: string,
    options: RegisterOptions = {},
  ): Promise<Registration> {
    return Registration.open(this.#deps, service, address, checkedOptions('register', options))
  }

  /** Loads the endpoints of `service`, and keeps them current until `close`. */
  async discover(
    service: string,
    options: LiveCopyOptions = {},
  ): Promise<LiveCopy<ServiceEndpoint>> {
    return LiveCopy.open(
      this.#deps,
      servicePrefix(service),
      endpointFormat,
      checkedOptions('live', options),
    )
  }
}
