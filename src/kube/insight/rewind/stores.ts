// A revision means something only in its own store. `--etcd-servers-overrides` and aggregated APIs
// keep kinds in other stores, where the same number is another time, or one before all objects.
import type { ObjectHistoryScope } from '../../api/history/index.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { collectionPath, selectionByName } from '../../client/kube-client.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { NoPastError } from './api-history-source.ts'

/** Reads the current revision of the store that a rewind's revisions belong to. */
export type LatestRevisionReader = () => Promise<number>

/** Whether a resource is in that store. Its revision then lies between two readings of `latest`. */
export async function isInStore(
  client: KubeClient,
  latest: LatestRevisionReader,
  resource: Resource,
  { namespace, name }: ObjectHistoryScope,
): Promise<boolean> {
  const selection = name === undefined ? { namespace } : selectionByName({ namespace, name })
  const before = await latest()
  const list = await client.api.call('GET', collectionPath(resource, selection, { limit: '1' }))
  const own = Number((list as unknown as KubeObject).metadata.resourceVersion)
  return before <= own && own <= (await latest())
}

/** Rejects for a resource of another store, whose objects would seem not to have existed. */
export async function assertInStore(
  client: KubeClient,
  latest: LatestRevisionReader,
  resource: Resource,
  scope: ObjectHistoryScope,
): Promise<void> {
  if (await isInStore(client, latest, resource, scope)) return
  throw new NoPastError('notKept', 'this kind is kept in another store, which has other revisions')
}
