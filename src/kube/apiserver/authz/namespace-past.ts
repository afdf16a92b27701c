import { ApiError } from '../api-error.ts'
import type { ApiContext } from '../context.ts'
import type { Call } from '../http/request.ts'
import { actionOf } from './action.ts'
import { isPrivileged } from './authorize.ts'

/**
 * Rights in a namespace say nothing about an earlier namespace of its name. Rejects with a 410 if
 * a list or watch starts before the namespace began, unless the user may read all namespaces.
 */
export async function checkNamespacePast(
  { main, registry, authorize }: ApiContext,
  { user, target, query }: Call,
  verb: 'list' | 'watch',
  revision: number,
): Promise<void> {
  // The revisions of another store say nothing about the time of a namespace.
  if (revision <= 0 || target.namespace === '' || registry !== main.registry) return
  if (isPrivileged(user)) return
  const path = `namespaces/${target.namespace}`
  // The user's rights come from this cache, so it has the namespace that they belong to.
  if (revision >= (registry.index.get(path)?.stored.revision ?? 0)) return
  const everywhere = { ...target, namespace: '' }
  const action = actionOf('GET', { path: '', query }, everywhere, verb === 'watch')
  if (authorize(user, action).isAllowed) return
  const began = (await main.client.get(main.root + path))?.createRevision ?? 0
  if (revision >= began) return
  throw new ApiError('Expired', `too old resource version: ${revision} (${began})`)
}
