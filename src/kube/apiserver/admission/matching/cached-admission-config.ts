import type { JsonObject } from '../../../../proto/index.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import type { WatchCacheContents } from '../../storage/watch-cache-contents.ts'
import type { AdmissionObjectReader } from '../plugin.ts'

/** Whether a kind configures admission. Such kinds are exempt, so that a mistake can be undone. */
export function isConfiguration({ group }: ApiKind): boolean {
  return group === 'admissionregistration.k8s.io'
}

/** A value that is computed from cached objects, once per API server and change of the objects. */
export class CachedAdmissionConfig<T extends object> {
  readonly #prefixes: readonly string[]
  readonly #compute: (...lists: (readonly JsonObject[])[]) => T
  readonly #values = new WeakMap<WatchCacheContents, { value: T | undefined }>()

  /** `compute` gets the objects below each prefix, sorted by name. */
  constructor(prefixes: readonly string[], compute: (...lists: (readonly JsonObject[])[]) => T) {
    this.#prefixes = prefixes
    this.#compute = compute
  }

  get(lookup: AdmissionObjectReader): T {
    const { registry } = lookup.services.main
    const slot = this.#values.get(registry) ?? this.#follow(registry)
    slot.value ??= this.#compute(...this.#prefixes.map((prefix) => lookup.list(prefix)))
    return slot.value
  }

  #follow(registry: WatchCacheContents): { value: T | undefined } {
    const slot = { value: undefined }
    this.#values.set(registry, slot)
    for (const prefix of this.#prefixes) registry.listen(prefix, () => (slot.value = undefined))
    return slot
  }
}
