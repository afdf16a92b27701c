import { customKinds, type CustomKind } from './crd/custom-kinds.ts'
import { builtInKinds, type Kind } from '../api/kinds.ts'
import { resourcePath } from './storage/registry-path.ts'
import type { ObjectCache } from './storage/object-cache.ts'
import type { StoredObject } from './storage/stored-object.ts'
import { kindKey } from './http/request-path.ts'

/** The storage path of CustomResourceDefinitions. */
export const DEFINITIONS = 'apiextensions.k8s.io/customresourcedefinitions/'

/** A served kind and the storage path (`home`) of its objects. */
export interface Served {
  readonly kind: Kind
  readonly home: string
  /** The same kind in its storage version. */
  readonly storedAs: Kind
}

/** The kinds that are currently served: the built-in ones and those of the stored CRDs. */
export class KindTable {
  readonly #registry: ObjectCache
  readonly #builtIn: readonly Kind[] = builtInKinds()
  /** Parsed CRDs, so that a change to one keeps the kinds and compiled schemas of the others. */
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

  /** The served kinds that show the same objects as `kind`, which is among them. */
  versionsOf(kind: Kind): readonly Kind[] {
    const home = this.find(kind)?.home
    return this.#all.filter((one) => one.plural === kind.plural && this.find(one)?.home === home)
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
    // The storage version by path; for built-in kinds the first listed. Both Event groups share a
    // path.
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
