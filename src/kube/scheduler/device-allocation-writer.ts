import { errorText, retryUntilAborted, type BackoffDelays } from '../../base/index.ts'
import type { Pod } from '../api/generated/core.ts'
import type { ResourceClaim } from '../api/generated/resource.ts'
import { CLAIM_FINALIZER } from '../api/objects/devices.ts'
import { keyOf } from '../api/objects/resource.ts'
import { timeText } from '../api/times.ts'
import { CLAIMS_BY_DEVICE, RESOURCE_CLAIMS } from '../client/cache/devices.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { hasStatus } from '../client/kube-client.ts'
import { finalizerPatch, hasFinalizer } from '../client/runner/finalizers.ts'
import type { ResourceClaimChange, SchedulerDeviceChoice } from './core/devices/device-rules.ts'
import type { ExtendedResourceClaim } from './core/devices/extended.ts'
import { writeStatus } from './pod-writes.ts'

const RETRY: BackoffDelays = { firstMs: 50, maxMs: 2000 }
const QUIET_FAILURES = 5

/**
 * Stores allocations, so that no device is given away twice. An allocation names the version of its
 * claim that has the finalizer. So removing the finalizer voids one that may still be in flight.
 */
export class DeviceAllocationWriter {
  /** The devices that are promised to each claim, by its uid, until the cache shows the outcome. */
  readonly allocating: Map<string, readonly string[]> = new Map()
  readonly #deps: KubeComponentDeps

  constructor(deps: KubeComponentDeps) {
    this.#deps = deps
  }

  /** Voids an earlier leader's allocations in flight, and waits until the cache has the rest. */
  async fence(): Promise<void> {
    const { client } = this.#deps
    const claims = await this.#untilDone('list the claims of devices', async () => {
      // A server without this API has no allocations either.
      const { items } = await client.list(RESOURCE_CLAIMS).catch((error: unknown) => {
        if (hasStatus(error, 403, 404)) return { items: [] }
        throw error
      })
      return items
    })
    for (const claim of claims ?? []) await this.#settle(claim, claim)
  }

  /** Resolves when the caches show the choice. */
  async write(pod: Pod, choice: SchedulerDeviceChoice): Promise<void> {
    if ('extended' in choice) return this.#createClaim(pod, choice.extended)
    const fresh = choice.changes.filter(({ stored }) => stored.status.allocation === undefined)
    for (const { wanted } of fresh) {
      this.allocating.set(wanted.metadata.uid, [...CLAIMS_BY_DEVICE.termsOf(wanted)])
    }
    try {
      for (const change of choice.changes) {
        await (fresh.includes(change) ? this.#allocate(change) : this.#store(change.wanted))
      }
    } finally {
      for (const { wanted } of fresh) this.allocating.delete(wanted.metadata.uid)
    }
  }

  /** Gives the devices of a claim back, so that the next attempt can choose others. */
  deallocate(claim: ResourceClaim): Promise<void> {
    return this.#store({ ...claim, status: {} })
  }

  async #allocate({ stored, wanted: { status } }: ResourceClaimChange): Promise<void> {
    const held = hasFinalizer(stored, CLAIM_FINALIZER)
      ? stored
      : await this.#finalizer(stored, 'add')
    const allocationTimestamp = timeText(this.#deps.clock.wallTime())
    const allocation = status.allocation && { ...status.allocation, allocationTimestamp }
    try {
      await this.#store({ ...held, status: { ...status, allocation } })
    } catch (error) {
      await this.#settle(held)
      throw error
    }
  }

  /** Resolves when no allocation of the claim is in flight, and the cache shows any stored one. */
  async #settle({ metadata }: ResourceClaim, known?: ResourceClaim): Promise<void> {
    const { client, informers } = this.#deps
    let guess = known
    const settled = await this.#untilDone(`settle the claim ${keyOf(metadata)}`, async () => {
      const claim = guess ?? (await client.get(RESOURCE_CLAIMS, metadata))
      guess = undefined
      const isOpen = claim && !claim.status.allocation && hasFinalizer(claim, CLAIM_FINALIZER)
      return isOpen ? this.#finalizer(claim, 'remove') : claim
    })
    if (settled?.status.allocation === undefined) return
    await informers.of(RESOURCE_CLAIMS).reached(settled.metadata.resourceVersion)
  }

  async #createClaim(pod: Pod, { claim, requestMappings }: ExtendedResourceClaim): Promise<void> {
    const { client, informers, signal } = this.#deps
    signal.throwIfAborted()
    const created = await client.create(RESOURCE_CLAIMS, claim).catch((error: unknown) => {
      if (!hasStatus(error, 409)) throw error
    })
    if (created) await informers.of(RESOURCE_CLAIMS).reached(created.metadata.resourceVersion)
    const extendedResourceClaimStatus = { resourceClaimName: claim.metadata.name, requestMappings }
    await writeStatus(this.#deps, pod, { extendedResourceClaimStatus })
  }

  #finalizer(claim: ResourceClaim, change: 'add' | 'remove'): Promise<ResourceClaim> {
    this.#deps.signal.throwIfAborted()
    const metadata = finalizerPatch(claim, change, CLAIM_FINALIZER)
    return this.#deps.client.patch(RESOURCE_CLAIMS, claim.metadata, { metadata })
  }

  async #store(claim: ResourceClaim): Promise<void> {
    const { client, informers, signal } = this.#deps
    signal.throwIfAborted()
    const stored = await client.update(RESOURCE_CLAIMS, claim, 'status')
    await informers.of(RESOURCE_CLAIMS).reached(stored.metadata.resourceVersion)
  }

  /** Undefined if the term ends first. */
  async #untilDone<Result>(
    what: string,
    attempt: () => Promise<Result>,
  ): Promise<Result | undefined> {
    return retryUntilAborted(this.#deps, {
      attempt,
      pause: RETRY,
      onRetry: (error, failures) => {
        if (failures !== QUIET_FAILURES) return
        this.#deps.log.warn(`cannot ${what}; retrying`, { error: errorText(error) })
      },
    })
  }
}
