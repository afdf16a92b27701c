import { keyOf, type KubeObject, type Resource } from '../../api/objects/resource.ts'

/** A way to find objects by something other than their name. Declare it once, as a constant. */
export interface InformerIndex<Type extends KubeObject> {
  readonly resource: Resource<Type>
  /** The terms under which an object is found. */
  readonly termsOf: (object: Type) => readonly string[]
}

type IndexTermsFunction<Type> = (object: Type) => readonly string[]
type InformerIndexEntries<Type> = Map<string, Map<string, Type>>

/** The objects of one resource, by key and by any number of indexes. */
export class InformerCache<Type extends KubeObject> {
  readonly #objects = new Map<string, Type>()
  readonly #indexes = new Map<IndexTermsFunction<Type>, InformerIndexEntries<Type>>()

  get(key: string): Type | undefined {
    return this.#objects.get(key)
  }

  /** All objects, or those of one namespace. */
  list(namespace?: string): readonly Type[] {
    return namespace === undefined ? [...this.#objects.values()] : this.find(inNamespace, namespace)
  }

  /** The objects that have a term. The index is built on first use, and `termsOf` identifies it. */
  find(termsOf: IndexTermsFunction<Type>, term: string): readonly Type[] {
    let entries = this.#indexes.get(termsOf)
    if (entries === undefined) {
      entries = new Map()
      for (const [key, object] of this.#objects) reindex(entries, key, object, termsOf(object), [])
      this.#indexes.set(termsOf, entries)
    }
    return [...(entries.get(term)?.values() ?? [])]
  }

  /** Stores an object, and returns the one that it replaces. */
  set(object: Type): Type | undefined {
    const key = keyOf(object.metadata)
    const before = this.#objects.get(key)
    this.#objects.set(key, object)
    for (const [termsOf, entries] of this.#indexes) {
      reindex(entries, key, object, termsOf(object), before === undefined ? [] : termsOf(before))
    }
    return before
  }

  /** Removes an object, and returns it. */
  delete(key: string): Type | undefined {
    const before = this.#objects.get(key)
    if (before === undefined) return undefined
    this.#objects.delete(key)
    for (const [termsOf, entries] of this.#indexes)
      reindex(entries, key, before, [], termsOf(before))
    return before
  }
}

function inNamespace({ metadata }: KubeObject): readonly string[] {
  return [metadata.namespace ?? '']
}

function reindex<Type>(
  entries: InformerIndexEntries<Type>,
  key: string,
  object: Type,
  terms: readonly string[],
  oldTerms: readonly string[],
): void {
  for (const term of oldTerms) {
    const found = entries.get(term)
    if (found === undefined || terms.includes(term)) continue
    found.delete(key)
    if (found.size === 0) entries.delete(term)
  }
  for (const term of terms) entries.getOrInsertComputed(term, () => new Map()).set(key, object)
}
