// A bond is applied to the calls themselves, so that each call of a recipe is checked without
// knowing of it. A call names the store that it expects, and a member of another store refuses it.
import {
  method,
  type Encodable,
  type Method,
  type RangeRequest,
  type ResponseHeader,
  type WatchRequest,
} from '../../proto/index.ts'
import {
  EXPECTED_STORE,
  expectedStoreValue,
  OTHER_STORE_REFUSAL,
  parseIdentityJson,
  RpcError,
  type ClientStream,
  type RpcCallOptions,
  type RpcChannel,
} from '../../rpc/calls/index.ts'
import type { ClientEndpoint } from './endpoint-selector.ts'
import type { KnownStore } from './known-store.ts'
import { isBehind, type StoreBond } from './store-bond.ts'
import { judge } from './verdict.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')
const putMethod = method('etcdserverpb.KV', 'Put')
const txnMethod = method('etcdserverpb.KV', 'Txn')

/** It touches no key, and still passes the quorum. etcd answers an empty transaction locally. */
const EMPTY_NESTED_TXN = { success: [{ requestTxn: {} }] }

/** An endpoint's channel, on which only the store of one bond answers. */
export class BoundChannel implements RpcChannel {
  readonly endpoint: ClientEndpoint
  readonly bond: StoreBond

  constructor(endpoint: ClientEndpoint, bond: StoreBond) {
    this.endpoint = endpoint
    this.bond = bond
  }

  async unary<Req, Res>(
    called: Method<Req, Res>,
    request: Encodable<Req>,
    options: RpcCallOptions = {},
  ): Promise<Res> {
    for (let isRepeat = false; ; isRepeat = true) {
      const expected = this.bond.expectation(this.endpoint)
      try {
        const reply = await this.endpoint.channel.unary(called, request, naming(expected, options))
        if (isLinearizable(called.path, request)) this.bond.confirmed(expected, headerOf(reply))
        else this.bond.answered(expected, headerOf(reply))
        return reply
      } catch (error) {
        this.takeRefusal(error, expected, isRepeat)
      }
    }
  }

  stream<Req, Res>(called: Method<Req, Res>, options: RpcCallOptions = {}): ClientStream<Req, Res> {
    return new BoundStream(this, called, options)
  }

  close(): void {
    this.endpoint.close()
  }

  /** Returns if the call was refused, and can be sent again for the member's store. Else throws. */
  takeRefusal(error: unknown, expected: KnownStore, isRepeat: boolean): void {
    if (!(error instanceof RpcError && error.message.startsWith(OTHER_STORE_REFUSAL))) throw error
    const found = parseIdentityJson(error.message.slice(OTHER_STORE_REFUSAL.length))
    this.endpoint.store = found
    if (found !== undefined) this.bond.refusedBy(found)
    const { identity } = this.bond.expectation(this.endpoint)
    if (!isRepeat && identity?.id !== expected.identity?.id) return
    // A member without an identity may lag behind the upgrade of the expected store.
    const text =
      found === undefined
        ? 'the member has no leader, or does not know its store yet'
        : error.message
    throw new RpcError('Unavailable', text, { cause: error, neverSent: true })
  }
}

/** A watch or a renewal. It yields no reply before it knows that the store is the bond's. */
class BoundStream<Req, Res> implements ClientStream<Req, Res> {
  readonly #channel: BoundChannel
  readonly #method: Method<Req, Res>
  readonly #options: RpcCallOptions
  #expected: KnownStore
  #stream: ClientStream<Req, Res>
  /** The requests before the first reply, which are sent again after a refusal. */
  #unanswered: Encodable<Req>[] | undefined = []
  #isEnded = false
  readonly #canceling = new AbortController()

  constructor(channel: BoundChannel, called: Method<Req, Res>, options: RpcCallOptions) {
    this.#channel = channel
    this.#method = called
    this.#options = options
    this.#expected = channel.bond.expectation(channel.endpoint)
    this.#stream = this.#open()
  }

  get queuedBytes(): number {
    return this.#stream.queuedBytes
  }

  send(request: Encodable<Req>): boolean {
    this.#unanswered?.push(request)
    return this.#stream.send(request)
  }

  drained(): Promise<void> {
    return this.#stream.drained()
  }

  end(): void {
    this.#isEnded = true
    this.#stream.end()
  }

  cancel(): void {
    this.#canceling.abort(CANCELED)
    this.#stream.cancel()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Res, void, void> {
    const { bond, endpoint } = this.#channel
    for (let isRepeat = false; ; isRepeat = true) {
      try {
        for await (const reply of this.#stream) {
          bond.answered(this.#expected, headerOf(reply))
          const requests = this.#unanswered
          this.#unanswered = undefined
          if (requests !== undefined && isBehind(headerOf(reply), this.#expected)) {
            await this.#askQuorum(requests[0])
          }
          yield reply
        }
        return
      } catch (error) {
        if (this.#unanswered === undefined) throw error
        this.#channel.takeRefusal(error, this.#expected, isRepeat)
        this.#canceling.signal.throwIfAborted()
        this.#expected = bond.expectation(endpoint)
        this.#stream = this.#open()
      }
    }
  }

  #open(): ClientStream<Req, Res> {
    const { channel } = this.#channel.endpoint
    const stream = channel.stream(this.#method, naming(this.#expected, this.#options))
    for (const request of this.#unanswered ?? []) stream.send(request)
    if (this.#isEnded) stream.end()
    return stream
  }

  /**
   * Tells a member that lags from a store whose revision has gone back. A watch's user may read its
   * key, but a renewal has none.
   */
  async #askQuorum(first: unknown): Promise<void> {
    const key = (first as Partial<WatchRequest> | undefined)?.createRequest?.key
    const signals = [this.#canceling.signal, this.#options.signal].filter(
      (one) => one !== undefined,
    )
    const options = { ...this.#options, signal: AbortSignal.any(signals) }
    try {
      if (key === undefined) await this.#channel.unary(txnMethod, EMPTY_NESTED_TXN, options)
      else await this.#channel.unary(rangeMethod, { key, countOnly: true }, options)
    } catch (error) {
      // A user that may not ask is no worse off than with etcd's own client.
      if (!(error instanceof RpcError) || judge(error) !== 'refused') throw error
    }
  }
}

/** One shared instance, since every stream ends with a cancellation. */
const CANCELED = new RpcError('Canceled', 'context canceled', { shared: true })

function naming({ identity }: KnownStore, options: RpcCallOptions): RpcCallOptions {
  const metadata = new Map(options.metadata).set(EXPECTED_STORE, expectedStoreValue(identity))
  return { ...options, metadata }
}

function headerOf(reply: unknown): ResponseHeader | undefined {
  return (reply as { readonly header?: ResponseHeader }).header
}

function isLinearizable(path: string, request: unknown): boolean {
  if (path === rangeMethod.path) return (request as Partial<RangeRequest>).serializable !== true
  return path === putMethod.path || request === EMPTY_NESTED_TXN
}
