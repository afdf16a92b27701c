import { compareVersions, customKinds, type CustomKind } from './crd/custom-kinds.ts'
import { isServedDefinition } from './crd/definition-status.ts'
import { isSameJson } from '../api/json.ts'
import { metadataOf } from '../api/metadata.ts'
import { builtInKinds, type ApiKind } from '../api/kinds.ts'
import { resourcePath } from './storage/registry-path.ts'
import type { WatchCacheContents } from './storage/watch-cache-contents.ts'
import type { StoredObject } from './storage/stored-object.ts'
import { kindKey } from './http/request-path.ts'

/** The storage path of CustomResourceDefinitions. */
export const DEFINITIONS = 'apiextensions.k8s.io/customresourcedefinitions/'

/** A served kind and the storage path (`home`) of its objects. */
export interface ServedKindWithStorage {
  readonly kind: ApiKind
  readonly home: string
  /** The same kind in its storage version. */
  readonly storedAs: ApiKind
}

/** A stored CRD and its kinds. */
interface ServedCrd {
  readonly stored: StoredObject
  readonly kinds: readonly CustomKind[]
  /** The kinds have been the same since this revision; 0 if the CRD has never changed. */
  readonly since: number
}

/** The kinds that are currently served: the built-in ones and those of the stored CRDs. */
export class ServedKindTable {
  readonly #registry: WatchCacheContents
  readonly #builtIn: readonly ApiKind[] = builtInKinds()
  /** By path. A kind keeps its identity, with its caches and watches, until its `spec` changes. */
  #definitions = new Map<string, ServedCrd>()
  #byPath = new Map<string, ServedKindWithStorage>()
  #all: readonly ApiKind[] = this.#builtIn
  #revision = -1

  constructor(registry: WatchCacheContents) {
    this.#registry = registry
    registry.listen(DEFINITIONS, () => {
      this.#revision = -1
    })
  }

  get all(): readonly ApiKind[] {
    this.#refresh()
    return this.#all
  }

  find(target: Parameters<typeof kindKey>[0]): ServedKindWithStorage | undefined {
    this.#refresh()
    return this.#byPath.get(kindKey(target))
  }

  /** The served kinds that show the same objects as `kind`, which is among them. */
  versionsOf(kind: ApiKind): readonly ApiKind[] {
    const home = this.find(kind)?.home
    return this.#all.filter((one) => one.plural === kind.plural && this.find(one)?.home === home)
  }

  /** Whether `kind` is still served as it was when it was found. */
  isCurrent(kind: ApiKind): boolean {
    return !('definition' in kind) || this.find(kind)?.kind === kind
  }

  /** Objects that were read before this revision may lack fields or defaults that `kind` shows. */
  definedAt(kind: ApiKind): number {
    if (!('definition' in kind)) return 0
    this.#refresh()
    return this.#definitions.get(DEFINITIONS + (kind as CustomKind).definition)?.since ?? 0
  }

  #refresh(): void {
    const { revision, index } = this.#registry
    if (this.#revision >= 0 && this.#revision <= revision) return
    this.#revision = revision
    const definitions = new Map<string, ServedCrd>()
    index.visit({ prefix: DEFINITIONS }, ({ stored }) => {
      definitions.set(stored.path, definitionOf(stored, this.#definitions.get(stored.path)))
      return true
    })
    this.#definitions = definitions
    const custom = [...definitions.values()].flatMap(({ kinds }) => kinds)
    this.#all = [...this.#builtIn, ...preferredFirst(custom)]
    // The storage version by path; for built-in kinds the first listed. Both Event groups share a
    // path.
    const stored = new Map<string, ApiKind>()
    for (const kind of custom) stored.set(resourcePath('', kind, false), kind.storedAs() ?? kind)
    const served = (kind: ApiKind, isBuiltIn: boolean): [string, ServedKindWithStorage] => {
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

/** Discovery prefers a group's first version, whichever of the group's CRDs serves it. */
function preferredFirst(kinds: readonly CustomKind[]): readonly CustomKind[] {
  return [...Map.groupBy(kinds, ({ group }) => group).values()].flatMap((ofGroup) =>
    ofGroup.toSorted((a, b) =>
      a.version === b.version ? 0 : compareVersions(a.version, b.version),
    ),
  )
}

function definitionOf(stored: StoredObject, known: ServedCrd | undefined): ServedCrd {
  if (known?.stored === stored) return known
  const object = stored.read()
  const { uid, generation } = metadataOf(object)
  if (known !== undefined) {
    const before = known.stored.read()
    const isSame =
      metadataOf(before)['uid'] === uid &&
      isServedDefinition(before) === isServedDefinition(object) &&
      isSameJson(before['spec'], object['spec'])
    if (isSame) return { ...known, stored }
  }
  return { stored, kinds: customKinds(object), since: Number(generation) > 1 ? stored.revision : 0 }
}
