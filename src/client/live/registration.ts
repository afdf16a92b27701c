import { backoffMs, retry } from '../../base/index.ts'
import { checkedText, checkedTtl } from '../checks.ts'
import { ClientError, ignoreClientError, isTransient } from '../error.ts'
import { KeyCalls, type BoundKeys, type RecipeDeps } from '../key-calls.ts'
import type { Bytes } from '../keys.ts'
import { RECIPE_BACKOFF, RECIPE_TTL } from '../limits.ts'
import { encodeValue } from '../values/formats.ts'
import { waitForDelete } from '../wait-for-delete.ts'
import { endpointFormat, servicePrefix } from './service-endpoint.ts'

/** Options of a registration. */
export interface RegisterOptions {
  /** JSON that those who discover the service get with the address. */
  readonly metadata?: unknown
  /** The seconds for which the endpoint outlives a process that has died. Default: 10. */
  readonly ttl?: number | undefined
  /** Closes the registration. */
  readonly signal?: AbortSignal | undefined
}

/** An endpoint that is listed under a service. If its key is lost, the key is written again. */
export class Registration implements AsyncDisposable {
  readonly key: string
  readonly #deps: RecipeDeps
  readonly #value: Bytes
  readonly #ttl: number
  readonly #closing = new AbortController()
  /** Aborts with `close`, with the caller's signal and with the client. */
  readonly #closed: AbortSignal
  /** It is kept until it ends or its store is replaced, so only this lease can hold the key. */
  #lease: EndpointLease | undefined
  #isListed = false
  #running: Promise<void> = Promise.resolve()

  /** Resolves once the key is written. */
  static async open(
    deps: RecipeDeps,
    service: string,
    address: string,
    options: RegisterOptions,
  ): Promise<Registration> {
    const registration = new Registration(deps, service, address, options)
    await deps.caller.lifetime.track(registration.#start())
    return registration
  }

  private constructor(
    deps: RecipeDeps,
    service: string,
    address: string,
    { metadata, ttl = RECIPE_TTL, signal }: RegisterOptions,
  ) {
    this.key = servicePrefix(service) + checkedText(address, 'an address')
    this.#deps = deps
    this.#value = encodeValue(endpointFormat, this.key, { address, metadata })
    this.#ttl = checkedTtl(ttl)
    this.#closed = deps.caller.lifetime.until(this.#closing.signal, signal)
  }

  /** False while the key is lost or its lease cannot be renewed, and after `close`. */
  get isListed(): boolean {
    return this.#isListed && !this.#closed.aborted
  }

  /** Removes the endpoint. If the cluster does not answer, the endpoint expires with its TTL. */
  close(): Promise<void> {
    this.#closing.abort()
    return this.#running
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #start(): Promise<void> {
    const { clock, defaults, lifetime } = this.#deps.caller
    const end = clock.now() + defaults.timeoutMs
    // The put can be repeated, so a failover need not fail the program's start.
    const retriesOn = (error: unknown): boolean =>
      isTransient(error) && clock.now() < end && !this.#closed.aborted
    try {
      const step = { attempt: () => this.#write(), pause: RECIPE_BACKOFF, retriesOn }
      const written = await retry({ clock }, step)
      this.#running = lifetime.track(this.#maintain(written))
    } catch (error) {
      await this.#revoke()
      throw error
    }
  }

  async #maintain(first: WrittenEndpoint): Promise<void> {
    const { caller, random } = this.#deps
    let written: WrittenEndpoint | undefined = first
    for (let failures = 0; !this.#closed.aborted; written = undefined) {
      try {
        await this.#keep(written ?? (await this.#find()) ?? (await this.#write()))
        failures = 0
      } catch (error) {
        ignoreClientError(error)
      }
      const pauseMs = backoffMs(RECIPE_BACKOFF, ++failures, random)
      await caller.pause(pauseMs, this.#closed).catch(() => undefined)
    }
    await this.#revoke()
  }

  async #write(): Promise<WrittenEndpoint> {
    const signal = this.#closed
    if (this.#lease === undefined || this.#lease.replaced.aborted) {
      const store = KeyCalls.bound(this.#deps.keys)
      const { id } = await store.keys.lease.grant(this.#ttl, { signal })
      this.#lease = { ...store, id }
    }
    const lease = this.#lease
    try {
      const { revision } = await lease.keys.put(this.key, this.#value, { lease: lease.id, signal })
      return { lease, revision }
    } catch (error) {
      if (error instanceof ClientError && error.status === 'NotFound') this.#lease = undefined
      throw error
    }
  }

  /** The key, if it still has the lease. A full store would refuse to write it again. */
  async #find(): Promise<WrittenEndpoint | undefined> {
    const lease = this.#lease
    if (lease === undefined) return undefined
    const reading = lease.keys.range(this.key, { signal: this.#closed })
    const { kvs: [kv] = [], revision = 0 } = (await reading.catch(ignoreClientError)) ?? {}
    return kv?.lease === lease.id ? { lease, revision } : undefined
  }

  /** Renews the lease, and resolves when the key may be gone. */
  async #keep({ lease, revision }: WrittenEndpoint): Promise<void> {
    const { keys, id, replaced } = lease
    const over = new AbortController()
    const signal = AbortSignal.any([this.#closed, over.signal, replaced])
    this.#isListed = true
    try {
      const renewal = keys.lease.keepAlive(id, { signal })
      // A user who may only write is refused the watch, and relies on the renewals.
      const deletion = this.#untilDeleted(keys, revision, signal).catch(() => renewal.ended)
      await Promise.race([renewal.ended, deletion])
    } finally {
      this.#isListed = false
      over.abort()
    }
  }

  /** Also resolves if a compaction hides whether the key was deleted. */
  async #untilDeleted(keys: KeyCalls, revision: number, signal: AbortSignal): Promise<void> {
    const { caller } = this.#deps
    while (!signal.aborted) {
      const interrupted = AbortSignal.any([signal, caller.endpoints.nextFailure])
      if ((await waitForDelete(keys, this.key, revision, interrupted)) || !interrupted.aborted)
        return
    }
  }

  async #revoke(): Promise<void> {
    if (this.#lease === undefined) return
    const { keys, id } = this.#lease
    const timeoutMs = Math.min(this.#ttl * 1000, this.#deps.caller.defaults.timeoutMs)
    await keys.lease.revoke(id, { timeoutMs }).catch(ignoreClientError)
  }
}

/** A lease, and the calls to the store that granted it. */
interface EndpointLease extends BoundKeys {
  readonly id: bigint
}

/** One write of an endpoint's key. */
interface WrittenEndpoint {
  readonly lease: EndpointLease
  readonly revision: number
}
