import type { JsonObject } from '../../proto/index.ts'
import { versionPath } from '../api/kinds.ts'
import { ApiRefusal, type ApiClient } from './api-client.ts'
import { objectsOf, textIn } from '../api/json.ts'

/** A resource as the API's discovery tells of it. */
export interface Resource {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly isNamespaced: boolean
}

/** What a server says that it has. */
interface Discovered {
  readonly resources: readonly Resource[]
  /** Versions of which nobody tells now: another server has them, and is away. */
  readonly silent: readonly string[]
}

/** Every resource whose objects can be listed and deleted, each in one version. */
export async function discoverResources(api: ApiClient): Promise<Discovered> {
  const { groups } = await api.call('GET', '/apis')
  const preferred = objectsOf(groups).map(({ preferredVersion }) => {
    return textIn((preferredVersion ?? {}) as JsonObject, 'groupVersion')
  })
  const silent: string[] = []
  const lists = await Promise.all(
    ['v1', ...preferred].map(async (apiVersion) => {
      const { resources } = await api
        .call('GET', versionPath(apiVersion))
        .catch((error: unknown): JsonObject => {
          if (!(error instanceof ApiRefusal)) throw error
          silent.push(apiVersion)
          return {}
        })
      return objectsOf(resources).map((resource) => ({ apiVersion, resource }))
    }),
  )
  const resources = lists
    .flat()
    .filter(({ resource }) => {
      const verbs = (resource['verbs'] ?? []) as readonly string[]
      return ['list', 'watch', 'delete'].every((verb) => verbs.includes(verb))
    })
    .map(({ apiVersion, resource }) => ({
      apiVersion,
      kind: textIn(resource, 'kind'),
      plural: textIn(resource, 'name'),
      isNamespaced: resource['namespaced'] === true,
    }))
  return { resources, silent }
}

/** Where the objects of a resource are; those of one namespace where that is said. */
export function resourceUrl({ apiVersion, plural }: Resource, namespace = '', name = ''): string {
  const scope = namespace === '' ? '' : `/namespaces/${namespace}`
  return `${versionPath(apiVersion)}${scope}/${plural}${name === '' ? '' : `/${name}`}`
}
