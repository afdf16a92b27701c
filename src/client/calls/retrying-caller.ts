import { concatBytes, EMPTY_BYTES, errorText, sleep, type Clock } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { RpcError, type RpcCallOptions, type RpcChannel } from '../../rpc/calls/index.ts'
import { BoundChannel } from './bound-channel.ts'
import { isOvertaken, type Credentials } from './credentials.ts'
import type { ClientEndpoint, EndpointSelector } from './endpoint-selector.ts'
import { ClientError } from '../error.ts'
import { TOKENS_PER_CALL } from '../limits.ts'
import { ClientLifetime } from './client-lifetime.ts'
import { prefixedChannel } from './prefixed-channel.ts'
import type { StoreBond } from './store-bond.ts'
import { judge } from './verdict.ts'

const checkMethod = method('grpc.health.v1.Health', 'Check')

/**
 * Decides when a call is retried.
 * - `read`: after any failure, on any endpoint.
 * - `write`: only when the request provably was not sent.
 * - `repeatable`: an idempotent write, retried like a read.
 */
export type CallRetryKind = 'read' | 'write' | 'repeatable'

/** Options that every call accepts. */
export interface RequestOptions {
  readonly signal?: AbortSignal | undefined
  /** Time limit of the call, including all retries. */
  readonly timeoutMs?: number | undefined
}

/** Describes a call for the retry rules and for error messages. */
export interface ClientCallRetrySpec extends RequestOptions {
  readonly name: string
  readonly kind: CallRetryKind
  readonly attemptTimeoutMs?: number | undefined
  /** Whether an attempt gets all the remaining time, as a write's does. */
  readonly isLong?: boolean | undefined
  /** A larger reply is not read: the call is `refused` with the status `ResourceExhausted`. */
  readonly replyBytesMax?: number | undefined
}

/** One attempt on one endpoint. `perhapsDone`: an earlier attempt was sent and got no reply. */
export type ClientCallAttempt<T> = (
  channel: RpcChannel,
  options: RpcCallOptions,
  perhapsDone: boolean,
) => Promise<T>

interface ClientTimeoutDefaults {
  readonly timeoutMs: number
  readonly attemptTimeoutMs: number
}

/** Runs calls: picks endpoints, retries where that is safe, and classifies failures. */
export class RetryingCaller {
  readonly endpoints: EndpointSelector
  readonly clock: Clock
  readonly defaults: ClientTimeoutDefaults
  /** Undefined for a client without a login. */
  readonly credentials: Credentials | undefined
  readonly lifetime: ClientLifetime
  /** The namespace of all keys. */
  #prefix = EMPTY_BYTES
  #bond: StoreBond | undefined

  constructor(
    endpoints: EndpointSelector,
    clock: Clock,
    defaults: ClientTimeoutDefaults,
    credentials?: Credentials,
    lifetime: ClientLifetime = new ClientLifetime(),
  ) {
    this.endpoints = endpoints
    this.clock = clock
    this.defaults = defaults
    this.credentials = credentials
    this.lifetime = lifetime
  }

  /** Aborts when the client is closed. */
  get closing(): AbortSignal {
    return this.lifetime.closing
  }

  /** A caller for the keys under `prefix`, which shares the endpoints, the login and the end. */
  within(prefix: Uint8Array): RetryingCaller {
    return this.#view(concatBytes([this.#prefix, prefix]), this.#bond)
  }

  /** A caller whose calls only the store of `bond` answers. */
  boundBy(bond: StoreBond): RetryingCaller {
    return this.#view(this.#prefix, bond)
  }

  get isBound(): boolean {
    return this.#bond !== undefined
  }

  /** The endpoint's channel, within the namespace and the bond. */
  channelOf(endpoint: ClientEndpoint): RpcChannel {
    const bond = this.#bond
    const channel = bond === undefined ? endpoint.channel : new BoundChannel(endpoint, bond)
    return this.#prefix.length === 0 ? channel : prefixedChannel(channel, this.#prefix)
  }

  /** Resolves with the first reply. Rejects only with a {@link ClientError}. */
  async run<T>(plan: ClientCallRetrySpec, attempt: ClientCallAttempt<T>): Promise<T> {
    const end = this.clock.now() + (plan.timeoutMs ?? this.defaults.timeoutMs)
    // No comparison with NaN holds, so such a call would be retried forever.
    if (typeof end !== 'number' || Number.isNaN(end))
      throw new TypeError('timeoutMs must be a number')
    const call = new ClientCallRetryState(plan)
    for (;;) {
      const { endpoint, waitMs } = this.endpoints.choose()
      const left = end - this.clock.now()
      if (waitMs >= left) {
        // A call that begins during a backoff has no failure of its own to name.
        const { lastError } = endpoint
        if (!call.hasFailed && lastError instanceof RpcError) call.unreached(endpoint, lastError)
        throw call.ended('no endpoint answers')
      }
      if (waitMs > 0) await this.pause(waitMs, plan.signal).catch(() => undefined)
      this.#check(call)
      if (getsAllTime(plan) && !(await this.#answers(call, endpoint, end))) continue
      const options = this.#options(plan, end)
      try {
        const signed =
          this.credentials === undefined ? options : await this.#sign(endpoint, options)
        const result = await attempt(this.channelOf(endpoint), signed, call.perhapsDone)
        this.endpoints.worked(endpoint)
        return result
      } catch (error) {
        this.#failed(call, endpoint, error)
      }
    }
  }

  /** Makes one attempt on the given endpoint, regardless of its earlier failures. */
  async runAt<T>(
    url: string,
    plan: ClientCallRetrySpec,
    attempt: ClientCallAttempt<T>,
  ): Promise<T> {
    const endpoint = this.endpoints.at(url)
    const call = new ClientCallRetryState(plan)
    this.#check(call)
    const { timeoutMs, attemptTimeoutMs } = this.defaults
    const fallback = plan.kind === 'write' ? timeoutMs : attemptTimeoutMs
    const options = callOptions(plan, plan.timeoutMs ?? fallback)
    try {
      for (;;) {
        try {
          return await attempt(this.channelOf(endpoint), await this.#sign(endpoint, options), false)
        } catch (error) {
          if (this.#renews(call, error)) continue
          call.failedAt(endpoint, error)
          throw call.ended('the endpoint does not answer')
        }
      }
    } finally {
      if (!this.endpoints.all.includes(endpoint)) endpoint.close()
    }
  }

  /** Resolves after `milliseconds`; rejects when `signal` aborts or the client is closed. */
  async pause(milliseconds: number, signal?: AbortSignal): Promise<void> {
    const stop = new AbortController()
    const onAbort = (): void => stop.abort()
    const signals = [signal, this.closing].filter((each) => each !== undefined)
    for (const each of signals) {
      if (each.aborted) stop.abort()
      each.addEventListener('abort', onAbort)
    }
    try {
      await sleep(this.clock, milliseconds, stop.signal)
    } finally {
      for (const each of signals) each.removeEventListener('abort', onAbort)
    }
  }

  close(): void {
    this.lifetime.close()
    this.endpoints.close()
  }

  #view(prefix: Uint8Array, bond: StoreBond | undefined): RetryingCaller {
    const { endpoints, clock, defaults, credentials, lifetime } = this
    const view = new RetryingCaller(endpoints, clock, defaults, credentials, lifetime)
    view.#prefix = prefix
    view.#bond = bond
    return view
  }

  /** Adds the auth token to `options`. */
  async #sign({ channel }: ClientEndpoint, options: RpcCallOptions): Promise<RpcCallOptions> {
    if (this.credentials === undefined) return options
    try {
      return { ...options, metadata: await this.credentials.metadata(channel, options) }
    } catch (error) {
      if (!(error instanceof RpcError) || judge(error) !== 'unanswered') throw error
      // Whatever became of the login, the call itself has not been sent.
      throw new RpcError(error.code, error.message, { cause: error, neverSent: true })
    }
  }

  /** Whether to retry because the token, or the auth revision it was checked at, is outdated. */
  #renews(call: ClientCallRetryState, error: unknown): boolean {
    const overtaken = error instanceof RpcError && isOvertaken(error.message)
    const renews = this.credentials?.renews(error) === true || overtaken
    if (!renews || call.tokens >= TOKENS_PER_CALL) return false
    call.tokens += 1
    return true
  }

  #options(plan: ClientCallRetrySpec, end: number, isWhole = getsAllTime(plan)): RpcCallOptions {
    const left = Math.max(end - this.clock.now(), 1)
    if (isWhole) return callOptions(plan, left)
    const longest = plan.attemptTimeoutMs ?? this.defaults.attemptTimeoutMs
    return callOptions(plan, Math.min(left, longest))
  }

  /**
   * Probes an endpoint before the first write. A write sent to a hung member cannot be retried,
   * while the probe can move on to the next endpoint.
   */
  async #answers(
    call: ClientCallRetryState,
    endpoint: ClientEndpoint,
    end: number,
  ): Promise<boolean> {
    if (endpoint.proven) return true
    try {
      await endpoint.channel.unary(checkMethod, {}, this.#options(call.plan, end, false))
    } catch (error) {
      if (!(error instanceof RpcError)) throw error
      // Any reply proves that the member is alive, even Unimplemented.
      if (judge(error) !== 'refused') {
        call.unreached(endpoint, error)
        if (call.plan.signal?.aborted !== true) this.endpoints.failed(endpoint, error)
        this.#check(call)
        return false
      }
    }
    this.endpoints.worked(endpoint)
    this.#check(call)
    return true
  }

  /** Throws if the failure ends the call, and returns if the call is to be retried. */
  #failed(call: ClientCallRetryState, endpoint: ClientEndpoint, error: unknown): void {
    const { several } = this.endpoints
    if (error instanceof RpcError && judge(error, several) === 'refused') {
      this.endpoints.worked(endpoint)
    }
    if (this.#renews(call, error)) return
    call.failedAt(endpoint, error, several)
    if (call.plan.signal?.aborted !== true) this.endpoints.failed(endpoint, error)
    this.#check(call)
    if (call.perhapsDone && call.plan.kind === 'write') throw call.ended('no reply arrived')
  }

  #check(call: ClientCallRetryState): void {
    if (this.closing.aborted) throw call.ended('the client is closed', 'closed')
    if (call.plan.signal?.aborted === true) throw call.ended('it was canceled', 'canceled')
  }
}

/** Giving up on a write early would only make its outcome unknown. */
function getsAllTime({ isLong, kind }: ClientCallRetrySpec): boolean {
  return kind === 'write' || isLong === true
}

function callOptions(
  { signal, replyBytesMax }: ClientCallRetrySpec,
  deadlineMs: number,
): RpcCallOptions {
  const options = signal === undefined ? { deadlineMs } : { deadlineMs, signal }
  return replyBytesMax === undefined ? options : { ...options, replyBytesMax }
}

interface FailedCallAttempt {
  readonly endpoint: ClientEndpoint
  readonly error: RpcError
}

/** A member with TLS closes a plain connection before its first frame, and gives no reason. */
function mayWantTls({ endpoint, error }: FailedCallAttempt): boolean {
  const isClosedAtOnce =
    error.neverSent && /closed by the other side|ECONNRESET/.test(error.message)
  return isClosedAtOnce && endpoint.url.startsWith('http:')
}

/** What the attempts so far have revealed about a call. */
class ClientCallRetryState {
  readonly plan: ClientCallRetrySpec
  perhapsDone = false
  /** Number of token renewals for this call. */
  tokens = 0
  #last: FailedCallAttempt | undefined
  /** The last attempt may time out only because little time was left, which hides the cause. */
  #lastWithCause: FailedCallAttempt | undefined

  constructor(plan: ClientCallRetrySpec) {
    this.plan = plan
  }

  get hasFailed(): boolean {
    return this.#last !== undefined
  }

  /**
   * Records a failed attempt. Throws if the cluster refused, or if the error is not an RpcError.
   */
  failedAt(endpoint: ClientEndpoint, error: unknown, others = false): void {
    if (!(error instanceof RpcError)) throw error
    const verdict = judge(error, others)
    if (verdict === 'refused') {
      throw new ClientError('refused', error.message, { cause: error, status: error.code })
    }
    this.unreached(endpoint, error)
    if (verdict === 'unanswered') this.perhapsDone = true
  }

  /** The endpoint failed before the request was sent. */
  unreached(endpoint: ClientEndpoint, error: RpcError): void {
    this.#last = { endpoint, error }
    if (error.code !== 'DeadlineExceeded') this.#lastWithCause = this.#last
  }

  /** Builds the final error. A write that may have been applied always has an unknown outcome. */
  ended(why: string, code: 'unavailable' | 'canceled' | 'closed' = 'unavailable'): ClientError {
    const { name, kind } = this.plan
    const last = this.#last
    const texts = [...new Set([this.#lastWithCause, last])]
      .filter((attempt) => attempt !== undefined)
      .map(({ endpoint, error }) => `${endpoint.url}: ${errorText(error)}`)
    const hint =
      last !== undefined && mayWantTls(last)
        ? '; if it expects TLS, pass the option tls and use https'
        : ''
    const detail = texts.length === 0 ? '' : ` (${texts.join('; then ')}${hint})`
    const options = last === undefined ? {} : { cause: last.error, status: last.error.code }
    if (kind !== 'read' && this.perhapsDone) {
      const text = `the outcome of ${name} is unknown: ${why}${detail}`
      return new ClientError('unknownOutcome', text, options)
    }
    return new ClientError(code, `${name} failed: ${why}${detail}`, options)
  }
}
