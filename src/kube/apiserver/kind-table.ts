import { customKinds, type CustomKind } from './crd/custom-kinds.ts'
import { builtInKinds, type Kind } from '../api/kinds.ts'
import { resourcePath } from './storage/registry-path.ts'
import type { ObjectCache } from './storage/object-cache.ts'
import type { StoredObject } from './storage/stored-object.ts'
import { kindKey } from './http/request-path.ts'

/** Where the definitions are. */
export const DEFINITIONS = 'apiextensions.k8s.io/customresourcedefinitions/'

/** A kind and where its objects are. */
export interface Served {
  readonly kind: Kind
  readonly home: string
  /** The version in which they are stored. */
  readonly storedAs: Kind
}

/** The kinds that are served now: the API's own, and those that definitions in the store add. */
export class KindTable {
  readonly #registry: ObjectCache
  readonly #builtIn: readonly Kind[] = builtInKinds()
  /** What definitions say: one that changes leaves the kinds of all others, and their schemas. */
  readonly #read = new WeakMap<StoredObject, readonly CustomKind[]>()
  #byPath = new Map<string, Served>()
  #all: readonly Kind[] = this.#builtIn
  #revision = -1

  constructor(registry: ObjectCache) {
    this.#registry = registry
    registry.listen(DEFINITIONS, () => {
      this.#revision = -1
    })
  }

  get all(): readonly Kind[] {
    this.#refresh()
    return this.#all
  }

  find(target: Parameters<typeof kindKey>[0]): Served | undefined {
    this.#refresh()
    return this.#byPath.get(kindKey(target))
  }

  #refresh(): void {
    const { revision, index } = this.#registry
    if (this.#revision >= 0 && this.#revision <= revision) return
    this.#revision = revision
    const custom: CustomKind[] = []
    index.visit({ prefix: DEFINITIONS }, ({ stored }) => {
      const kinds = this.#read.get(stored) ?? customKinds(stored.read())
      this.#read.set(stored, kinds)
      custom.push(...kinds)
      return true
    })
    this.#all = [...this.#builtIn, ...custom]
    // The first version of what lies in one place; events have two groups.
    const stored = new Map<string, Kind>()
    for (const kind of custom) {
      const home = resourcePath('', kind, false)
      if (kind.apiVersion === kind.storageVersion) stored.set(home, kind)
    }
    const served = (kind: Kind, isBuiltIn: boolean): [string, Served] => {
      const home = resourcePath('', kind, isBuiltIn)
      const storedAs = stored.get(home) ?? kind
      stored.set(home, storedAs)
      return [kindKey(kind), { kind, home, storedAs }]
    }
    this.#byPath = new Map([
      ...custom.map((kind) => served(kind, false)),
      ...this.#builtIn.map((kind) => served(kind, true)),
    ])
  }
}
