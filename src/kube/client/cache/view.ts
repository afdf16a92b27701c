import {
  keyOf,
  type KubeObject,
  type ObjectName,
  type Resource,
} from '../../api/objects/resource.ts'
import type { InformerCache, InformerIndex } from './informer-cache.ts'

/** Reads cached objects. They may lag behind the API server, and must not be changed. */
export interface InformerCacheReader {
  readonly get: <Type extends KubeObject>(
    resource: Resource<Type>,
    at: ObjectName,
  ) => Type | undefined
  /** All objects of a resource, or those of one namespace. */
  readonly list: <Type extends KubeObject>(
    resource: Resource<Type>,
    namespace?: string,
  ) => readonly Type[]
  /** The objects that an index has under a term. */
  readonly find: <Type extends KubeObject>(
    index: InformerIndex<Type>,
    term: string,
  ) => readonly Type[]
}

/** A view of the caches that `cacheOf` supplies. */
export function viewOf(
  cacheOf: <Type extends KubeObject>(resource: Resource<Type>) => InformerCache<Type>,
): InformerCacheReader {
  return {
    get: (resource, at) => cacheOf(resource).get(resource.isNamespaced ? keyOf(at) : at.name),
    list: (resource, namespace) => cacheOf(resource).list(namespace),
    find: ({ resource, termsOf }, term) => cacheOf(resource).find(termsOf, term),
  }
}
