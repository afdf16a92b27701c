import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf } from '../../api/metadata.ts'
import type { ApiStorageBackend } from '../storage/object-storage.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type {
  AdmissionPluginDeps,
  NamespaceOrCrdState,
  AdmissionObjectReader,
  AdmissionWriteHook,
} from './plugin.ts'

/** Only the lifecycle of a guarded object is kept, because CRDs are too large to keep. */
const lifecycles = new WeakMap<StoredObject, NamespaceOrCrdState>()

/** The lookups of one attempt to write. */
export class CachedAdmissionObjectReader implements AdmissionObjectReader {
  /** The objects that must be unchanged when the write commits. */
  readonly guarded: StoredObject[] = []
  readonly services: AdmissionPluginDeps
  storeHook: AdmissionWriteHook | undefined
  readonly #storage: ApiStorageBackend
  readonly #isRetry: boolean

  /** A retry reads guarded objects from the store: a stale one may have failed the last attempt. */
  constructor(services: AdmissionPluginDeps, isRetry: boolean) {
    this.services = services
    this.#storage = services.main
    this.#isRetry = isRetry
  }

  async get(path: string): Promise<JsonObject | undefined> {
    // A guarded version may be newer than the cached one, and is the one that the commit checks.
    const guarded = this.guarded.find((one) => one.path === path)
    const stored = guarded ?? this.#cached(path) ?? (await this.#storage.store.read(path))
    return stored?.keep()
  }

  list(prefix: string): readonly JsonObject[] {
    return listCached(this.#storage, prefix)
  }

  async guard(path: string): Promise<NamespaceOrCrdState> {
    const cached = this.#isRetry ? undefined : this.#cached(path)
    // The commit checks only an active object, so a refusal must come from the store.
    const isActive = cached !== undefined && lifecycleOf(cached) === 'active'
    const stored = isActive ? cached : await this.#storage.store.read(path)
    if (stored === undefined) return 'missing'
    this.guarded.push(stored)
    return lifecycleOf(stored)
  }

  storeThrough(hook: AdmissionWriteHook): void {
    this.storeHook = hook
  }

  #cached(path: string): StoredObject | undefined {
    return this.#storage.registry.index.get(path)?.stored
  }
}

/** The cached objects below a prefix. */
export function listCached(storage: ApiStorageBackend, prefix: string): readonly JsonObject[] {
  const found: JsonObject[] = []
  storage.registry.index.visit({ prefix }, ({ stored }) => {
    found.push(stored.keep())
    return true
  })
  return found
}

function lifecycleOf(stored: StoredObject): NamespaceOrCrdState {
  const known = lifecycles.get(stored)
  if (known !== undefined) return known
  const isActive = metadataOf(stored.read())['deletionTimestamp'] === undefined
  const lifecycle = isActive ? 'active' : 'terminating'
  lifecycles.set(stored, lifecycle)
  return lifecycle
}
