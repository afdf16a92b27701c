import { ApiError } from '../api-error.ts'
import type { ApiVerbContext } from '../context.ts'
import type { ApiResourceRequest } from '../http/request.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { WatchCache } from '../storage/watch-cache.ts'
import { actionOf } from './action.ts'
import { isPrivileged } from './authorize.ts'

/** By another store and a version of a namespace, a revision there that is later than both. */
const firstReads = new WeakMap<WatchCache, WeakMap<StoredObject, number>>()

/**
 * Rights in a namespace say nothing about an earlier namespace of its name. Rejects with a 410 if
 * a list or watch starts before the namespace began, unless the user may read all namespaces.
 */
export async function checkNamespacePast(
  { main, registry, authorize }: ApiVerbContext,
  { user, target, query }: ApiResourceRequest,
  verb: 'list' | 'watch',
  revision: number,
): Promise<void> {
  const isMain = registry === main.registry
  if ((isMain && revision <= 0) || target.namespace === '' || isPrivileged(user)) return
  const path = `namespaces/${target.namespace}`
  // The user's rights come from this cache, so it has the namespace that they belong to.
  const namespace = main.registry.index.get(path)?.stored
  if (namespace === undefined || (isMain && revision >= namespace.revision)) return
  const everywhere = { ...target, namespace: '' }
  const action = actionOf('GET', { path: '', query }, everywhere, verb === 'watch')
  if (authorize(user, action).isAllowed) return
  const began = isMain
    ? ((await main.client.get(main.root + path))?.createRevision ?? 0)
    : await firstRead(registry, namespace)
  if (revision <= 0 || revision >= began) return
  throw new ApiError('Expired', `too old resource version: ${revision} (${began})`)
}

/**
 * No revision of another store is known to be that of a namespace's creation. Its past there begins
 * with the first list or watch instead, which shows no earlier revision, so its client can go on.
 */
async function firstRead(registry: WatchCache, namespace: StoredObject): Promise<number> {
  const known = firstReads.getOrInsertComputed(registry, () => new WeakMap<StoredObject, number>())
  const revision = known.get(namespace) ?? (await registry.latest())
  // Another request may have come first meanwhile.
  const first = Math.min(revision, known.get(namespace) ?? revision)
  known.set(namespace, first)
  return first
}
