// Follows owner references upwards, the way that the garbage collector follows them down.
import { Namespace } from '../../api/generated/core.ts'
import type { OwnerReference } from '../../api/generated/meta.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { discoverKind } from '../../client/discovery.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { ignoring } from './api-history-source.ts'
import { typeOf } from './declared.ts'
import type { RewindStorageState } from './volumes.ts'

/** Names an owner or a namespace. */
type OwnerOrNamespaceRef = Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>

/**
 * Reads all objects whose deletion would reach these holders of data. An object in a namespace owns
 * nothing outside it, so with `isNamespaced` the walk stays inside.
 */
export async function ownersOf(
  client: KubeClient,
  holders: readonly KubeObject[],
  isNamespaced: boolean,
): Promise<Pick<RewindStorageState, 'owners' | 'untraced'>> {
  const resources = new Map<string, Resource | undefined>()
  const read = new Map<string, KubeObject | 'unread' | undefined>()
  const follow = async (link: OwnerOrNamespaceRef, home: string | undefined) => {
    const { apiVersion, kind, name } = link
    const type = typeOf(link)
    if (!resources.has(type)) {
      const served = await discoverKind(client.api, apiVersion, kind).catch(ignoring(403, 503))
      resources.set(type, served)
    }
    const resource = resources.get(type)
    if (resource === undefined) return 'unread'
    if (isNamespaced && !resource.isNamespaced) return undefined
    const namespace = resource.isNamespaced ? home : undefined
    const key = `${type} ${namespace}/${name}`
    if (!read.has(key)) {
      const found = client.find(resource, { namespace, name })
      read.set(key, await found.catch((error: unknown) => ignoring(403, 503)(error) ?? 'unread'))
    }
    return read.get(key)
  }
  const objects = new Set(holders)
  const untraced: KubeObject[] = []
  for (const object of objects) {
    const { namespace, ownerReferences = [] } = object.metadata
    const links: OwnerOrNamespaceRef[] = [...ownerReferences]
    if (namespace !== undefined) links.push({ ...Namespace, name: namespace })
    for (const link of links) {
      const owner = await follow(link, namespace)
      if (owner === 'unread') untraced.push(object)
      else if (owner !== undefined) objects.add(owner)
    }
  }
  return { owners: [...objects].slice(holders.length), untraced }
}
