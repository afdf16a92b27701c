import type { ApiKind } from '../../../api/kinds.ts'
import type { StoredObject } from '../../storage/stored-object.ts'

/** The memory of an entry beyond its contents. */
const ENTRY_BYTES = 256

/**
 * One encoded form of object versions, shared by all requests. An entry ends with its version. All
 * are dropped once `bytesMax` were added, which bounds the memory without any work per use.
 */
export class EncodedObjectCache<T> {
  readonly #bytesMax: number
  /** A changed CRD yields new kinds, and so new forms. */
  #forms = new WeakMap<ApiKind, WeakMap<StoredObject, T>>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get(kind: ApiKind, stored: StoredObject): T | undefined {
    return this.#forms.get(kind)?.get(stored)
  }

  /** Keeps a form that takes `bytes`, and returns it. */
  keep(kind: ApiKind, stored: StoredObject, form: T, bytes: number): T {
    if (this.#bytes + bytes > this.#bytesMax) {
      this.#forms = new WeakMap()
      this.#bytes = 0
    }
    this.#bytes += bytes + ENTRY_BYTES
    this.#forms.set(kind, (this.#forms.get(kind) ?? new WeakMap()).set(stored, form))
    return form
  }
}
