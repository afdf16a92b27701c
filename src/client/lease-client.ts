import { method, type LeaseKeepAliveResponse } from '../proto/index.ts'
import { RpcError } from '../rpc/calls/index.ts'
import type { Random } from '../base/index.ts'
import type { RetryingCaller, RequestOptions } from './calls/retrying-caller.ts'
import { StoreBond } from './calls/store-bond.ts'
import { wrongType, checkedId } from './checks.ts'
import { withDisposal } from './disposal.ts'
import { ClientError, ignoreStoreReplaced } from './error.ts'
import { KeepAlive, type KeepAliveOptions, type LeaseRenewOptions } from './keep-alive.ts'
import { toText } from './keys.ts'
import { withTextForm } from './text-form.ts'
import { checkedOptions } from './options.ts'

const grantMethod = method('etcdserverpb.Lease', 'LeaseGrant')
const revokeMethod = method('etcdserverpb.Lease', 'LeaseRevoke')
const keepAliveMethod = method('etcdserverpb.Lease', 'LeaseKeepAlive')
const timeToLiveMethod = method('etcdserverpb.Lease', 'LeaseTimeToLive')
const leasesMethod = method('etcdserverpb.Lease', 'LeaseLeases')

/** A newly granted lease. */
export interface GrantedLease {
  readonly id: bigint
  /** In seconds. The cluster raises a TTL that is below its minimum. */
  readonly ttl: number
}

/** The current state of a lease. */
export interface LeaseState {
  readonly id: bigint
  /** Seconds left; -1 when there is no such lease. */
  readonly ttl: number
  /** The TTL in seconds that a renewal restores. */
  readonly grantedTtl: number
  /** The attached keys, if they were requested. */
  readonly keys: readonly Uint8Array[]
  readonly keyTexts: readonly string[]
}

/** Lease operations. */
export class LeaseClient {
  readonly #caller: RetryingCaller
  readonly #random: Random

  constructor(caller: RetryingCaller, random: Random) {
    this.#caller = caller
    this.#random = random
  }

  /**
   * Grants a lease of `ttl` seconds. Without an `id`, the client draws a random one. That makes the
   * grant safe to retry: if the lease exists by then, an earlier attempt created it.
   * `await using` revokes the lease, unless another store answers by then.
   */
  async grant(
    ttl: number,
    options: RequestOptions & { readonly id?: bigint | undefined } = {},
  ): Promise<GrantedLease & AsyncDisposable> {
    const { id, ...rest } = checkedOptions('grant', options)
    if (!Number.isInteger(ttl)) throw wrongType('ttl', 'a whole number of seconds', ttl)
    const ID = checkedId(id ?? BigInt.asUintN(63, this.#random.next64() | 1n), 'lease')
    const kind = id === undefined ? 'repeatable' : 'write'
    const bound = this.#bound()
    return bound.#caller.run({ ...rest, name: 'the grant', kind }, async (channel, call, again) => {
      try {
        const reply = await channel.unary(grantMethod, { ID, TTL: ttl }, call)
        return bound.#granted(reply.ID, reply.TTL)
      } catch (error) {
        if (!again || !has(error, 'FailedPrecondition')) throw error
        const reply = await channel.unary(timeToLiveMethod, { ID }, call)
        return bound.#granted(ID, reply.grantedTTL)
      }
    })
  }

  /** Revokes a lease. Its keys are deleted in one revision. */
  async revoke(given: bigint, options: RequestOptions = {}): Promise<void> {
    const id = checkedId(given, 'lease')
    const plan = { ...options, name: 'the revoke', kind: 'repeatable' } as const
    await this.#caller.run(plan, async (channel, call, again) => {
      try {
        await channel.unary(revokeMethod, { ID: id }, call)
      } catch (error) {
        // An earlier attempt succeeded, but its reply was lost.
        if (!again || !has(error, 'NotFound')) throw error
      }
    })
  }

  async timeToLive(
    given: bigint,
    options: RequestOptions & { readonly keys?: boolean | undefined } = {},
  ): Promise<LeaseState> {
    const id = checkedId(given, 'lease')
    const { keys, ...rest } = options
    const plan = { ...rest, name: 'the lease lookup', kind: 'read' } as const
    return this.#caller.run(plan, async (channel, call) => {
      const reply = await channel.unary(timeToLiveMethod, { ID: id, keys }, call)
      const { TTL: ttl, grantedTTL: grantedTtl } = reply
      const keyTexts = reply.keys.map(toText)
      return withTextForm({ id, ttl, grantedTtl, keys: reply.keys, keyTexts })
    })
  }

  /** Lists the ids of all leases, earliest expiry first. */
  list(options: RequestOptions = {}): Promise<readonly bigint[]> {
    const plan = { ...options, name: 'the list of leases', kind: 'read' } as const
    return this.#caller.run(plan, async (channel, call) => {
      const { leases } = await channel.unary(leasesMethod, {}, call)
      return withTextForm(leases.map(({ ID }) => ID))
    })
  }

  /** Renews a lease once. Resolves with its TTL in seconds, or 0 if the lease does not exist. */
  async renew(id: bigint, options: LeaseRenewOptions = {}): Promise<number> {
    return Math.max((await this.renewal(id, options)).TTL, 0)
  }

  /** Like `renew`, but resolves with the raw response. */
  async renewal(given: bigint, options: LeaseRenewOptions = {}): Promise<LeaseKeepAliveResponse> {
    const id = checkedId(given, 'lease')
    // A renewal is retried like a read: repeating it is harmless.
    const plan = { ...options, name: 'the renewal', kind: 'read' } as const
    return this.#caller.run(plan, async (channel, call) => {
      const stream = channel.stream(keepAliveMethod, call)
      stream.send({ ID: id })
      for await (const reply of stream) return reply
      throw new RpcError('Unavailable', 'the member ended the stream without an answer')
    })
  }

  /**
   * Renews a lease now and then periodically, until the renewal is stopped or the lease is lost.
   */
  keepAlive(id: bigint, options: KeepAliveOptions = {}): KeepAlive {
    return new KeepAlive(this.#bound(), this.#caller, checkedId(id, 'lease'), options)
  }

  /** Another store may have another lease with the same id. */
  #bound(): LeaseClient {
    if (this.#caller.isBound) return this
    return new LeaseClient(this.#caller.boundBy(new StoreBond('store')), this.#random)
  }

  #granted(id: bigint, ttl: number): GrantedLease & AsyncDisposable {
    return withDisposal(withTextForm({ id, ttl }), () =>
      this.revoke(id).catch((error: unknown) => {
        const hasEnded = error instanceof ClientError && error.status === 'NotFound'
        if (!hasEnded) ignoreStoreReplaced(error)
      }),
    )
  }
}

function has(error: unknown, code: 'NotFound' | 'FailedPrecondition'): boolean {
  return error instanceof RpcError && error.code === code
}
