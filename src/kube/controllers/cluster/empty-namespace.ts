import { errorText } from '../../../base/index.ts'
import { Namespace, Pod } from '../../api/generated/core.ts'
import { objectsOf } from '../../api/json.ts'
import { isDeleting, type Resource } from '../../api/objects/resource.ts'
import { discoverResources } from '../../client/discovery.ts'
import { collectionPath, hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { deleteEach } from '../delete-each.ts'

/** This controller's entry in `spec.finalizers`. Others may be present too. */
const FINALIZER = 'kubernetes'

/** Whether a namespace is terminating and still waits for the namespace controller. */
export function isOursToEmpty(namespace: Namespace): boolean {
  return isDeleting(namespace) && namespace.spec.finalizers?.includes(FINALIZER) === true
}

/** Whether a discovered resource is that of pods. */
export function isPods({ apiVersion, plural }: Resource): boolean {
  return apiVersion === Pod.apiVersion && plural === Pod.plural
}

/**
 * Deletes what a namespace holds, and finalizes it if nothing remains. It reads only the API
 * server, because an object that a stale cache hid would outlive its namespace.
 */
export async function emptyNamespace(client: KubeClient, cached: Namespace): Promise<void> {
  const { name, uid } = cached.metadata
  const live = await client.get(Namespace, { name })
  // After finalization a new namespace may reuse the name, and its contents must stay.
  if (live?.metadata.uid !== uid || !isOursToEmpty(live)) return
  // Pods must not outlive what confines or serves them, such as a NetworkPolicy.
  if (!(await deleteAll(client, Pod, name))) return
  const { resources, unavailable } = await discoverResources(client.api)
  const failures = unavailable.map((version) => `discovery failed for ${version}`)
  const others = resources.filter((resource) => resource.isNamespaced && !isPods(resource))
  const emptied = await Promise.all(
    others.map((resource) =>
      // One failing resource does not hold up the others.
      deleteAll(client, resource, name).catch((error: unknown) => {
        failures.push(`${resource.plural}: ${errorText(error)}`)
        return false
      }),
    ),
  )
  if (failures.length > 0) throw new Error(failures.toSorted().join('; '))
  if (emptied.includes(false)) return
  const finalizers = live.spec.finalizers?.filter((one) => one !== FINALIZER)
  await client.update(Namespace, { ...live, spec: { finalizers } }, 'finalize')
}

/** Resolves with whether no object of the resource remains. */
async function deleteAll(
  client: KubeClient,
  resource: Resource,
  namespace: string,
): Promise<boolean> {
  const isEmpty = async (): Promise<boolean> => {
    const first = collectionPath(resource, { namespace }, { limit: '1' })
    return objectsOf((await client.api.call('GET', first))['items']).length === 0
  }
  try {
    if (await isEmpty()) return true
    const all = collectionPath(resource, { namespace }, { propagationPolicy: 'Background' })
    await client.api.call('DELETE', all)
  } catch (error) {
    // The resource went with its CRD, or an extension server lacks `deletecollection`.
    if (hasStatus(error, 404)) return true
    if (!hasStatus(error, 405)) throw error
    await deleteEach(client, resource, namespace)
  }
  return isEmpty()
}
