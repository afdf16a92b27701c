import { errorText } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { contentFinalizersOf, nameOf, uidOf } from '../api/metadata.ts'
import { finalizeDeleted } from './finalize.ts'
import type { InformerWorld } from '../client/informer.ts'
import { discoverResources, resourceUrl } from '../client/discovery.ts'

/** Others may have more to do. */
const OURS = 'kubernetes'

/** Empties namespaces that are to go before they do. */
export function runNamespaces(world: InformerWorld): Promise<void> {
  return finalizeDeleted('/api/v1/namespaces', world, (namespace) => end(world, namespace))
}

/** Rejects while something is left in it: it is tried again. */
async function end({ api }: InformerWorld, namespace: JsonObject): Promise<void> {
  const name = nameOf(namespace)
  const live = await api.call('GET', `/api/v1/namespaces/${name}`)
  // Once it is let go another may have its name at any time: what is in that stays.
  const finalizers = contentFinalizersOf(live)
  if (!finalizers.includes(OURS) || uidOf(live) !== uidOf(namespace)) return
  let left = 0
  const failed: string[] = []
  const { resources, silent } = await discoverResources(api)
  for (const resource of resources) {
    if (!resource.isNamespaced) continue
    const place = resourceUrl(resource, name)
    try {
      const { items } = await api.call('GET', `${place}?limit=1`)
      if (!Array.isArray(items) || items.length === 0) continue
      left++
      await api.call('DELETE', place)
    } catch (error) {
      // The others need not wait for it.
      failed.push(`${resource.plural}: ${errorText(error)}`)
    }
  }
  if (failed.length > 0) throw new Error(failed.join('; '))
  if (left > 0) throw new Error(`${name} still holds objects of ${left} kinds`)
  if (silent.length > 0) throw new Error(`nobody says what ${name} holds of ${silent.join()}`)
  await api.call('PUT', `/api/v1/namespaces/${name}/finalize`, {
    ...live,
    spec: { finalizers: finalizers.filter((one) => one !== OURS) },
  })
}
