import { isDeleting, type KubeObject, type Resource } from '../api/objects/resource.ts'
import { hasStatus, type KubeClient } from '../client/kube-client.ts'

const DELETES_MAX = 16

/** Deletes the current objects of a resource one by one, in a namespace or else everywhere. */
export async function deleteEach(
  client: KubeClient,
  resource: Resource,
  namespace?: string,
): Promise<void> {
  const { items } = await client.list(resource, { namespace })
  const due = items.filter((object) => !isDeleting(object))
  const deleteOne = async ({ metadata }: KubeObject): Promise<void> => {
    try {
      await client.delete(resource, metadata, { preconditions: { uid: metadata.uid } })
    } catch (error) {
      // Another client deleted it first.
      if (!hasStatus(error, 404)) throw error
    }
  }
  for (let at = 0; at < due.length; at += DELETES_MAX) {
    await Promise.all(due.slice(at, at + DELETES_MAX).map(deleteOne))
  }
}
