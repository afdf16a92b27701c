import type { JsonObject } from '../../proto/index.ts'
import { finalizersOf, metadataOf, nameOf } from '../api/metadata.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { finalizeDeleted } from './finalize.ts'
import type { InformerWorld } from '../client/informer.ts'
import { resourceUrl, type Resource } from '../client/discovery.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'

const FINALIZER = 'customresourcecleanup.apiextensions.k8s.io'
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
/** The page size of lists, since the number of custom resources is unbounded. */
const PAGE = 500

/** Deletes the custom resources of a terminating definition, then removes its finalizer. */
export function runCustomResources(world: InformerWorld): Promise<void> {
  return finalizeDeleted(DEFINITIONS, world, (definition) => finalize(world, definition))
}

/** Rejects while objects remain, so that the queue retries. */
async function finalize(world: InformerWorld, definition: JsonObject): Promise<void> {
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
    if (left > 0) throw new Error(`${left} custom resources remain`)
  }
  const { resourceVersion = '' } = metadataOf(definition)
  const finalizers = finalizersOf(definition).filter((one) => one !== FINALIZER)
  // The resourceVersion guards against a concurrent change of the finalizers.
  const metadata = { resourceVersion, finalizers: finalizers.length === 0 ? null : finalizers }
  const path = `${DEFINITIONS}/${nameOf(definition)}`
  await world.api.call('PATCH', path, { metadata }, 'merge-patch+json')
}

/** Returns the number of objects found. Some may remain because of their own finalizers. */
async function deleteAll({ api }: InformerWorld, resource: Resource): Promise<number> {
  let count = 0
  let next = ''
  do {
    const page = `limit=${PAGE}&continue=${encodeURIComponent(next)}`
    const answer = await api.call('GET', `${resourceUrl(resource)}?${page}`)
    for (const object of objectsOf(answer['items'])) {
      const namespace = textIn(metadataOf(object), 'namespace')
      const path = resourceUrl(resource, namespace, nameOf(object))
      await api.call('DELETE', path).catch((error: unknown) => {
        // NotFound means that another client deleted it first.
        if (!(error instanceof ApiRefusal) || error.code !== 'NotFound') throw error
      })
      count++
    }
    next = textIn(metadataOf(answer), 'continue')
  } while (next !== '')
  return count
}
