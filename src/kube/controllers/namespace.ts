import { errorText } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { contentFinalizersOf, nameOf, uidOf } from '../api/metadata.ts'
import { finalizeDeleted } from './finalize.ts'
import type { InformerWorld } from '../client/informer.ts'
import { discoverResources, resourceUrl } from '../client/discovery.ts'

/** This controller's entry in `spec.finalizers`. Others may be present too. */
const FINALIZER = 'kubernetes'

/** Deletes the contents of terminating namespaces, then removes their finalizer. */
export function runNamespaces(world: InformerWorld): Promise<void> {
  return finalizeDeleted('/api/v1/namespaces', world, (namespace) => finalize(world, namespace))
}

/** Rejects while objects remain, so that the queue retries. */
async function finalize({ api }: InformerWorld, namespace: JsonObject): Promise<void> {
  const name = nameOf(namespace)
  const live = await api.call('GET', `/api/v1/namespaces/${name}`)
  // After finalization a new namespace may reuse the name, and its contents must stay.
  const finalizers = contentFinalizersOf(live)
  if (!finalizers.includes(FINALIZER) || uidOf(live) !== uidOf(namespace)) return
  let left = 0
  const failed: string[] = []
  const { resources, unavailable } = await discoverResources(api)
  for (const resource of resources) {
    if (!resource.isNamespaced) continue
    const path = resourceUrl(resource, name)
    try {
      const { items } = await api.call('GET', `${path}?limit=1`)
      if (!Array.isArray(items) || items.length === 0) continue
      left++
      await api.call('DELETE', `${path}?propagationPolicy=Background`)
    } catch (error) {
      // One failing resource does not hold up the others.
      failed.push(`${resource.plural}: ${errorText(error)}`)
    }
  }
  if (failed.length > 0) throw new Error(failed.join('; '))
  if (left > 0) throw new Error(`${name} still holds objects of ${left} kinds`)
  if (unavailable.length > 0)
    throw new Error(`cannot empty ${name}: discovery failed for ${unavailable.join()}`)
  await api.call('PUT', `/api/v1/namespaces/${name}/finalize`, {
    ...live,
    spec: { finalizers: finalizers.filter((one) => one !== FINALIZER) },
  })
}
