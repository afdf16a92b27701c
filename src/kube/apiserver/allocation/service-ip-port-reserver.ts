import type { AdmissionPluginDeps } from '../admission/plugin.ts'
import { ApiError } from '../api-error.ts'
import { creation } from '../write/changes.ts'
import { serverTarget } from '../write/server-target.ts'
import { write } from '../write/write.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { holderOf, type IpOrNodePortReservation } from './claims.ts'
import type { ServiceIpAndPortRanges } from './service-ranges.ts'

/** What the allocation of Service IPs and node ports depends on. */
export interface ServiceAllocationContext extends AdmissionPluginDeps {
  readonly ranges: ServiceIpAndPortRanges
}

/** Creates the claims of one Service, and records them for a rollback. */
export class ServiceIpPortReserver {
  readonly #context: ServiceAllocationContext
  readonly #isDryRun: boolean
  readonly #taken: IpOrNodePortReservation[] = []

  constructor(context: ServiceAllocationContext, isDryRun: boolean) {
    this.#context = context
    this.#isDryRun = isDryRun
  }

  /** Returns false if the claim already exists. */
  async take(claim: IpOrNodePortReservation): Promise<boolean> {
    const { main, clock, random } = this.#context
    const target = serverTarget(claim.path, claim.object, '', clock, this.#isDryRun)
    try {
      const object = canonicalObject(target.kind.schema(), claim.object)
      await write({ ...this.#context, ...main }, target, creation(target, object, random))
      if (!this.#isDryRun) this.#taken.push(claim)
      return true
    } catch (error) {
      if (error instanceof ApiError && error.code === 'AlreadyExists') return false
      throw error
    }
  }

  /** Like `take`, but skips the write if the cache already has the claim. */
  async takeIfFree(claim: IpOrNodePortReservation): Promise<boolean> {
    const { registry } = this.#context.main
    await registry.turn()
    return registry.index.get(claim.path) === undefined && this.take(claim)
  }

  rollBack(): Promise<void> {
    return this.release(this.#taken.splice(0))
  }

  /** Deletes claims, ignoring failures: the repair controller removes leaked claims. */
  async release(claims: readonly IpOrNodePortReservation[]): Promise<void> {
    for (const claim of claims) await this.#release(claim).catch(() => undefined)
  }

  /** Keeps a claim that another Service holds by now. */
  async #release({ path, object }: IpOrNodePortReservation): Promise<void> {
    const { store } = this.#context.main
    const stored = await store.read(path)
    const isOurs = stored !== undefined && holderOf(stored.read()) === holderOf(object)
    if (isOurs) await store.remove(path, stored)
  }
}
