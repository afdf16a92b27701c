import { errorText, type Timer } from '../base/index.ts'
import {
  FilterType,
  method,
  type Init,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../proto/index.ts'
import { RpcError, type ClientStream } from '../rpc/calls/index.ts'
import type { RetryingCaller } from './calls/retrying-caller.ts'
import { isOvertaken } from './calls/credentials.ts'
import type { ClientEndpoint } from './calls/endpoint-selector.ts'
import { StoreBond } from './calls/store-bond.ts'
import { ClientError, CompactedError } from './error.ts'
import { toSpan, type Keys } from './keys.ts'
import type { WatchMessage } from './revision-batcher.ts'
import { judge } from './calls/verdict.ts'
import type { WatchReader } from './watch-reader.ts'

const watchMethod = method('etcdserverpb.Watch', 'Watch')

/** Makes a member end the stream when it loses its leader, so that the watch moves to another. */
const METADATA = new Map([['hasleader', 'true']])

/** Options of a watch. */
export interface WatchOptions {
  /** The first revision to deliver. 0 or absent means changes from now on. */
  readonly startRevision?: number | undefined
  /** Include each key's previous value in the events. */
  readonly previous?: boolean | undefined
  readonly withoutPuts?: boolean | undefined
  readonly withoutDeletes?: boolean | undefined
  /** Also deliver periodic progress messages while there are no events. */
  readonly progress?: boolean | undefined
  /** The watch fails with `unavailable` unless a member accepts it in this time. Default: never. */
  readonly timeoutMs?: number | undefined
  /** Closes the watch. */
  readonly signal?: AbortSignal | undefined
}

/**
 * The changes of some keys, without gaps or repeats. After a fault the watch resumes at its next
 * revision on another endpoint, and keeps trying indefinitely.
 *
 * The watch starts immediately and can be iterated once. Iteration ends after `close`. It throws
 * {@link CompactedError} if needed history is gone, ClientError `storeReplaced` if the store that
 * answers has another history, or ClientError `refused`.
 */
export class Watch<Message = WatchMessage>
  implements AsyncIterable<Message>, Disposable, AsyncDisposable
{
  /** Resolves with the first revision to be delivered, once a member has accepted the watch. */
  readonly started: Promise<number>
  readonly #caller: RetryingCaller
  readonly #request: Init<WatchCreateRequest>
  readonly #options: WatchOptions
  readonly #reader: WatchReader<Message>
  readonly #messages: AsyncGenerator<Message, void, void>
  readonly #onAbort = (): void => this.close()
  #first: Promise<IteratorResult<Message, void>> | undefined
  #resolveStarted: (revision: number) => void = () => {}
  #rejectStarted: (error: unknown) => void = () => {}
  #stream: ClientStream<WatchRequest, WatchResponse> | undefined
  #startLimit: Timer | undefined
  #closed = false
  readonly #closing = new AbortController()

  /** `reader` must start at `options.startRevision`. */
  constructor(
    caller: RetryingCaller,
    keys: Keys,
    options: WatchOptions,
    reader: WatchReader<Message>,
  ) {
    this.#caller = caller.isBound ? caller : caller.boundBy(new StoreBond('history'))
    this.#options = options
    this.#request = { ...createRequest(keys, options), fragment: reader.fragments }
    this.#reader = reader
    this.started = new Promise((resolve, reject) => {
      this.#resolveStarted = resolve
      this.#rejectStarted = reject
    })
    for (const signal of this.#signals()) signal.addEventListener('abort', this.#onAbort)
    if (this.#signals().some((signal) => signal.aborted)) this.close()
    this.#messages = this.#run()
    this.#first = this.#messages.next()
    // Errors reach the caller through iteration or `started`. It may use neither.
    this.#first.catch(() => undefined)
    this.started.catch(() => undefined)
  }

  /** Ends the watch, also on the member. Messages already received can still be iterated. */
  close(): void {
    this.#closed = true
    this.#closing.abort()
    this.#stream?.cancel()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
  }

  /** Requests a progress message. As in etcd, a member sends none while the watch is behind. */
  requestProgress(): void {
    this.#stream?.send({ progressRequest: {} })
  }

  [Symbol.asyncIterator](): AsyncIterator<Message, void> {
    return {
      next: () => {
        const first = this.#first
        this.#first = undefined
        return first ?? this.#messages.next()
      },
      return: () => {
        this.close()
        return this.#messages.return()
      },
    }
  }

  async *#run(): AsyncGenerator<Message, void, void> {
    const { endpoints, clock } = this.#caller
    const { timeoutMs } = this.#options
    let lastFailure = ''
    let isLate = false
    const giveUp = (): void => {
      isLate = !this.#closed
      this.close()
    }
    if (timeoutMs !== undefined) this.#startLimit = clock.after(timeoutMs, giveUp)
    try {
      // A login is slow, so the first stream tries the client's token. All later ones log in again,
      // because some versions of etcd answer an expired token with "permission denied".
      let usesOldToken = this.#caller.credentials?.hasOwnToken === true
      for (; !this.#closed; usesOldToken = false) {
        const { endpoint, waitMs } = endpoints.choose()
        if (waitMs > 0)
          await this.#caller.pause(waitMs, this.#closing.signal).catch(() => undefined)
        if (this.#closed) break
        try {
          const anyone = this.#caller.credentials === undefined
          const metadata = anyone ? METADATA : await this.#sign(endpoint, usesOldToken)
          if (this.#closed) break
          yield* this.#attend(endpoint, metadata, usesOldToken)
          endpoints.failed(endpoint, new RpcError('Unavailable', 'the member ended the watch'))
        } catch (error) {
          if (this.#closed) break
          if (usesOldToken && error instanceof RpcError && judge(error) === 'refused') continue
          this.#check(error)
          lastFailure = ` (${endpoint.url}: ${errorText(error)})`
          endpoints.failed(endpoint, error)
        }
      }
      if (isLate)
        throw new ClientError('unavailable', `no endpoint accepts the watch${lastFailure}`)
      this.#rejectStarted(new ClientError('closed', 'the watch is closed'))
    } catch (error) {
      this.#rejectStarted(error)
      throw error
    } finally {
      this.#startLimit?.cancel()
      for (const signal of this.#signals()) signal.removeEventListener('abort', this.#onAbort)
    }
  }

  /** Follows the watch at one endpoint until that fails. */
  async *#attend(
    endpoint: ClientEndpoint,
    metadata: ReadonlyMap<string, string>,
    usesOldToken: boolean,
  ): AsyncGenerator<Message, void, void> {
    const stream = this.#caller.channelOf(endpoint).stream(watchMethod, { metadata })
    this.#stream = stream
    this.#reader.restart()
    const { clock, defaults } = this.#caller
    const silent = clock.after(defaults.attemptTimeoutMs, () => stream.cancel())
    try {
      stream.send({ createRequest: { ...this.#request, startRevision: this.#reader.next } })
      for await (const response of stream) {
        silent.cancel()
        if (response.canceled) {
          // Users or roles changed since the stream opened. The next stream gets a new token.
          const { cancelReason } = response
          if (usesOldToken && response.compactRevision === 0) {
            throw new RpcError('Unauthenticated', cancelReason)
          }
          const outdated = this.#caller.credentials?.mayRenew(cancelReason) === true
          if (outdated || isOvertaken(cancelReason)) {
            throw new RpcError('Unavailable', cancelReason)
          }
          yield* this.#reader.canceled(response)
          throw cancellation(response)
        }
        if (response.created) this.#created(endpoint, response)
        else yield* this.#reader.read(response)
      }
    } finally {
      silent.cancel()
      stream.cancel()
      this.#stream = undefined
    }
  }

  async #sign(
    { channel }: ClientEndpoint,
    usesOldToken: boolean,
  ): Promise<ReadonlyMap<string, string>> {
    const { credentials, defaults } = this.#caller
    if (!usesOldToken) credentials?.forget()
    const token = await credentials?.metadata(channel, { deadlineMs: defaults.attemptTimeoutMs })
    return new Map([...METADATA, ...(token ?? [])])
  }

  #created(endpoint: ClientEndpoint, response: WatchResponse): void {
    this.#startLimit?.cancel()
    this.#caller.endpoints.worked(endpoint)
    if (this.#reader.next === 0) this.#reader.next = (response.header?.revision ?? 0) + 1
    this.#resolveStarted(this.#reader.next)
  }

  /** Throws errors that another endpoint cannot resolve. */
  #check(error: unknown): void {
    if (!(error instanceof RpcError)) throw error
    if (judge(error, this.#caller.endpoints.several) !== 'refused') return
    throw new ClientError('refused', error.message, { cause: error, status: error.code })
  }

  #signals(): AbortSignal[] {
    return [this.#caller.closing, this.#options.signal].filter((signal) => signal !== undefined)
  }
}

function createRequest(keys: Keys, options: WatchOptions): Init<WatchCreateRequest> {
  const filters = [
    ...(options.withoutPuts === true ? [FilterType.NOPUT] : []),
    ...(options.withoutDeletes === true ? [FilterType.NODELETE] : []),
  ]
  const { previous, progress } = options
  return { ...toSpan(keys), filters, prevKv: previous, progressNotify: progress }
}

function cancellation(response: WatchResponse): ClientError {
  if (response.compactRevision > 0) return new CompactedError(response.compactRevision)
  return new ClientError('refused', response.cancelReason || 'the member canceled the watch')
}
