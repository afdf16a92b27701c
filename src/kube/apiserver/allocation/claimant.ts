import type { Clock, Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { newUid } from '../../api/objects/generate-name.ts'
import { ApiError } from '../api-error.ts'
import { createObject, type WriteTarget } from '../verbs/write-object.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { textOf } from '../../api/json.ts'
import { builtInKinds, type Kind } from '../../api/kinds.ts'
import { timeText } from '../../api/times.ts'
import { holderOf, type Claim } from './claims.ts'
import type { ObjectStorage } from '../storage/object-storage.ts'
import type { ServiceRanges } from './service-ranges.ts'

let kinds: ReadonlyMap<string, Kind> | undefined

/** What the allocation of Service IPs and node ports depends on. */
export interface AllocationContext {
  readonly main: ObjectStorage
  readonly clock: Clock
  readonly random: Random
  readonly ranges: ServiceRanges
}

/** Creates the claims of one Service, and records them for a rollback. */
export class Claimant {
  readonly #context: AllocationContext
  readonly #isDryRun: boolean
  readonly #taken: Claim[] = []

  constructor(context: AllocationContext, isDryRun: boolean) {
    this.#context = context
    this.#isDryRun = isDryRun
  }

  /** Returns false if the claim already exists. */
  async take(claim: Claim): Promise<boolean> {
    const { main, clock, random } = this.#context
    const time = timeText(clock.wallTime())
    const kind = kindOf(claim.object)
    const writer = { name: 'keelson', apiVersion: kind.apiVersion, subresource: '', time }
    const target: WriteTarget = {
      kind,
      storedAs: kind,
      path: claim.path,
      name: claim.name,
      subresource: '',
      writer,
      isDryRun: this.#isDryRun,
    }
    try {
      const object = canonicalObject(kind.schema(), claim.object)
      const info = { uid: newUid(random), time, within: [] }
      await createObject(main.store, target, object, async () => info)
      if (!this.#isDryRun) this.#taken.push(claim)
      return true
    } catch (error) {
      if (error instanceof ApiError && error.code === 'AlreadyExists') return false
      throw error
    }
  }

  /** Like `take`, but skips the write if the cache already has the claim. */
  async takeIfFree(claim: Claim): Promise<boolean> {
    const { registry } = this.#context.main
    await registry.turn()
    return registry.index.get(claim.path) === undefined && this.take(claim)
  }

  rollBack(): Promise<void> {
    return this.release(this.#taken.splice(0))
  }

  /** Deletes claims, ignoring failures: the repair controller removes leaked claims. */
  async release(claims: readonly Claim[]): Promise<void> {
    for (const claim of claims) await this.#release(claim).catch(() => undefined)
  }

  /** Keeps a claim that another Service holds by now. */
  async #release({ path, object }: Claim): Promise<void> {
    const { store } = this.#context.main
    const stored = await store.read(path)
    const isOurs = stored !== undefined && holderOf(stored.read()) === holderOf(object)
    if (isOurs) await store.remove(path, stored)
  }
}

function kindOf({ kind, apiVersion }: JsonObject): Kind {
  kinds ??= new Map(builtInKinds().map((one) => [`${one.apiVersion}/${one.kind}`, one]))
  const found = kinds.get(`${textOf(apiVersion)}/${textOf(kind)}`)
  if (found === undefined) throw new Error(`no built-in kind for the claim ${textOf(kind)}`)
  return found
}
