import type { JsonObject } from '../../proto/index.ts'
import { finalizersOf, metadataOf, nameOf } from '../api/metadata.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { finalizeDeleted } from './finalize.ts'
import type { InformerWorld } from '../client/informer.ts'
import { resourceUrl, type Resource } from '../client/discovery.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'

const FINALIZER = 'customresourcecleanup.apiextensions.k8s.io'
const PLACE = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
/** Read at a time: there may be any number of them. */
const PAGE = 500

/** Deletes the objects of a definition that is to go, and then lets it go. */
export function runCustomResources(world: InformerWorld): Promise<void> {
  return finalizeDeleted(PLACE, world, (definition) => end(world, definition))
}

/** Rejects while an object is left: it is tried again. */
async function end(world: InformerWorld, definition: JsonObject): Promise<void> {
  if (!finalizersOf(definition).includes(FINALIZER)) return
  const spec = partOf(definition, 'spec')
  const names = partOf(spec, 'names')
  const served = objectsOf(spec['versions']).find((version) => version['served'] === true)
  if (served !== undefined) {
    const left = await deleteAll(world, {
      apiVersion: `${textIn(spec, 'group')}/${textIn(served, 'name')}`,
      kind: textIn(names, 'kind'),
      plural: textIn(names, 'plural'),
      isNamespaced: spec['scope'] === 'Namespaced',
    })
    if (left > 0) throw new Error(`${left} objects of it are left`)
  }
  const { resourceVersion = '' } = metadataOf(definition)
  const finalizers = finalizersOf(definition).filter((one) => one !== FINALIZER)
  // On the condition that no other finalizer has come or gone meanwhile.
  const metadata = { resourceVersion, finalizers: finalizers.length === 0 ? null : finalizers }
  const place = `${PLACE}/${nameOf(definition)}`
  await world.api.call('PATCH', place, { metadata }, 'merge-patch+json')
}

/** How many there were; some may wait for their finalizers. */
async function deleteAll({ api }: InformerWorld, resource: Resource): Promise<number> {
  let count = 0
  let next = ''
  do {
    const page = `limit=${PAGE}&continue=${encodeURIComponent(next)}`
    const answer = await api.call('GET', `${resourceUrl(resource)}?${page}`)
    for (const object of objectsOf(answer['items'])) {
      const namespace = textIn(metadataOf(object), 'namespace')
      const place = resourceUrl(resource, namespace, nameOf(object))
      await api.call('DELETE', place).catch((error: unknown) => {
        // Somebody else was faster.
        if (!(error instanceof ApiRefusal) || error.code !== 'NotFound') throw error
      })
      count++
    }
    next = textIn(metadataOf(answer), 'continue')
  } while (next !== '')
  return count
}
