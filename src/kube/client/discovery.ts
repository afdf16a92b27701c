import type { JsonObject } from '../../proto/index.ts'
import { versionPath } from '../api/kinds.ts'
import { ApiRefusal, type ApiClient } from './api-client.ts'
import { objectsOf, textIn } from '../api/json.ts'

/** A resource as the API's discovery describes it. */
export interface Resource {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly isNamespaced: boolean
}

/** The result of discovery. */
interface Discovered {
  readonly resources: readonly Resource[]
  /** Group versions whose discovery failed, usually because their extension API server is down. */
  readonly unavailable: readonly string[]
}

/** Finds every resource that supports list, watch and delete, in its preferred version. */
export async function discoverResources(api: ApiClient): Promise<Discovered> {
  const { groups } = await api.call('GET', '/apis')
  const preferred = objectsOf(groups).map(({ preferredVersion }) => {
    return textIn((preferredVersion ?? {}) as JsonObject, 'groupVersion')
  })
  const unavailable: string[] = []
  const lists = await Promise.all(
    ['v1', ...preferred].map(async (apiVersion) => {
      const { resources } = await api
        .call('GET', versionPath(apiVersion))
        .catch((error: unknown): JsonObject => {
          if (!(error instanceof ApiRefusal)) throw error
          unavailable.push(apiVersion)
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
  return { resources, unavailable }
}

/** The path of a resource's collection or of one object, optionally within a namespace. */
export function resourceUrl({ apiVersion, plural }: Resource, namespace = '', name = ''): string {
  const scope = namespace === '' ? '' : `/namespaces/${namespace}`
  return `${versionPath(apiVersion)}${scope}/${plural}${name === '' ? '' : `/${name}`}`
}
