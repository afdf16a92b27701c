import type { Kind } from '../../api/kinds.ts'
import { ApiError, pathNotFound } from '../api-error.ts'

/** What a request path names: a collection, an object, or a subresource. */
export interface Target {
  readonly apiVersion: string
  readonly plural: string
  readonly namespace: string
  readonly name: string
  readonly subresource: string
  /** The path after the subresource, as in a proxy request. */
  readonly rest: string
  /** The path has the deprecated `/watch/` prefix. */
  readonly isWatched: boolean
}

/**
 * Parses `/api/v1/...` and `/apis/GROUP/VERSION/...`. Undefined if the path names no resource.
 * Throws `ApiError`.
 */
export function readTarget(path: string): Target | undefined {
  const steps = path.split('/').slice(1).map(decoded)
  const isCore = steps[0] === 'api'
  if (!isCore && steps[0] !== 'apis') return undefined
  const apiVersion = steps.slice(1, isCore ? 2 : 3).join('/')
  const inside = steps.slice(isCore ? 2 : 3)
  const isWatched = inside[0] === 'watch'
  if (isWatched) inside.shift()
  if (inside.every((step) => step === '')) return undefined
  const isScoped =
    inside[0] === 'namespaces' && inside.length > 2 && !OF_NAMESPACE.has(inside[2] ?? '')
  const [plural = '', name = '', subresource = '', ...rest] = isScoped ? inside.slice(2) : inside
  const namespace = isScoped ? (inside[1] ?? '') : ''
  // `/api/apps/v1%2Fdeployments` would be authorized in the core group, and served from `apps`.
  if (steps.slice(0, steps.length - rest.length).some((step) => step.includes('/'))) {
    throw pathNotFound()
  }
  return { apiVersion, plural, namespace, name, subresource, rest: rest.join('/'), isWatched }
}

/** Maps a POST to the legacy resource `bindings` to the subresource `pods/binding`. */
export function bindingOf(target: Target, method: string): Target {
  const { apiVersion, plural, name } = target
  const isOld = method === 'POST' && apiVersion === 'v1' && plural === 'bindings' && name === ''
  return isOld ? { ...target, plural: 'pods', subresource: 'binding' } : target
}

/** Subresources of a Namespace, as opposed to resources in it. */
const OF_NAMESPACE = new Set(['status', 'finalize'])

/** The key under which a kind is looked up for a path. */
export function kindKey({ apiVersion, plural }: Pick<Kind, 'apiVersion' | 'plural'>): string {
  return `${apiVersion}/${plural}`
}

/** Throws `ApiError`. */
function decoded(step: string): string {
  try {
    return decodeURIComponent(step)
  } catch {
    throw new ApiError('BadRequest', `the path of the request is malformed at "${step}"`)
  }
}
