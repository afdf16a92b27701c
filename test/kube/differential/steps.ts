import { isObject, textIn, valueAt } from '../../../src/kube/api/json.ts'
import { builtInKinds, versionPath } from '../../../src/kube/api/kinds.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'

/**
 * Changes by dotted path, such as `{ 'spec.containers.0.image': 'b' }`. A value replaces what is
 * there, and undefined removes it.
 */
export type Edits = Readonly<Record<string, unknown>>

/**
 * One request. In its path and body, `$id` stands for a name that only this case uses, and which
 * its namespace has. `$uid`, `$version` and `$continue` come from the latest answer that had one,
 * and `$firstVersion` from the first.
 */
export interface Step {
  readonly method: string
  readonly path: string
  /** A string is sent as it is. */
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
  /** In place of a body: the object at the path is read, edited and sent back. */
  readonly edits?: readonly (readonly [path: string, value?: unknown])[]
}

/** The steps of each case, by its title. */
export type Cases = Readonly<Record<string, Step | readonly Step[]>>

/** What a file in cases/ exports as `suite`. */
export interface Suite {
  /** Creates cluster-scoped objects that all the cases share. Its answers are not compared. */
  readonly setup?: readonly Step[]
  readonly cases: Cases
  /** The titles of the cases that Keelson answers differently, by the reason for it. */
  readonly known?: Readonly<Record<string, readonly string[]>>
}

/** Lets kube-apiserver's caches catch up, as its admission plugins and custom resources need. */
export const SETTLE: Step = { method: 'SETTLE', path: '' }

export const AS_TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }

/** Any request. */
export function request(method: string, path: string, body?: unknown, type?: string): Step {
  return { method, path, body, headers: type === undefined ? {} : { 'content-type': type } }
}

/** The same request with more headers. */
export function withHeaders(step: Step, headers: Readonly<Record<string, string>>): Step {
  return { ...step, headers: { ...step.headers, ...headers } }
}

/** A copy with edits. Missing parents are made: a list for a number, else an object. */
export function edited(object: unknown, edits: Edits): JsonObject {
  let result = object as JsonValue | undefined
  for (const [path, value] of Object.entries(edits)) {
    result = withValue(result, path.split('.'), value as JsonValue | undefined)
  }
  return result as JsonObject
}

function withValue(
  parent: JsonValue | undefined,
  [key, ...rest]: readonly string[],
  value: JsonValue | undefined,
): JsonValue | undefined {
  if (key === undefined) return value
  if (/^\d+$/.test(key)) {
    const items: (JsonValue | undefined)[] = Array.isArray(parent) ? [...parent] : []
    items[Number(key)] = withValue(items[Number(key)], rest, value)
    return items.filter((item) => item !== undefined)
  }
  const { [key]: before, ...others } = isObject(parent) ? parent : {}
  const after = withValue(before, rest, value)
  return after === undefined ? others : { ...(isObject(parent) ? parent : {}), [key]: after }
}

/** The same edits below a path. */
export function below(path: string, edits: Edits): Edits {
  return Object.fromEntries(Object.entries(edits).map(([key, value]) => [`${path}.${key}`, value]))
}

/**
 * The requests about one object, which is named `a` in the case's namespace, or `$id` if its kind
 * has no namespace. `suffix` is a subresource, a query or both: `/status?dryRun=All`.
 */
export function stepsFor(given: object, custom?: { plural: string; isNamespaced: boolean }) {
  const { apiVersion, kind } = given as { apiVersion: string; kind: string }
  const served =
    custom ?? builtInKinds().find((k) => k.apiVersion === apiVersion && k.kind === kind)
  if (served === undefined) throw new Error(`${apiVersion} ${kind} needs a plural`)
  const name = valueAt(given as JsonObject, 'metadata.name') ?? (served.isNamespaced ? 'a' : '$id')
  const base = edited(given, { 'metadata.name': name })
  const scope = served.isNamespaced ? '/namespaces/$id' : ''
  const collection = `${versionPath(apiVersion)}${scope}/${served.plural}`
  const path = `${collection}/${textIn({ name }, 'name')}`
  const patch = (type: string, body: unknown, suffix: string): Step =>
    request('PATCH', path + suffix, body, `application/${type}`)
  const applied = (config: JsonObject, suffix: string): Step => {
    const manager = `${suffix.includes('?') ? '&' : '?'}fieldManager=applier`
    return patch('apply-patch+yaml', config, suffix + (/fieldManager/.test(suffix) ? '' : manager))
  }
  return {
    base,
    collection,
    path,
    create: (edits: Edits = {}, suffix = '') =>
      request('POST', collection + suffix, edited(base, edits)),
    /** Reads the object or its subresource, and puts it back with edits. */
    update: (edits: Edits = {}, suffix = ''): Step => ({
      method: 'PUT',
      path: path + suffix,
      edits: Object.entries(edits).map(([at, value]) => (value === undefined ? [at] : [at, value])),
    }),
    /** Puts the manifest with edits, as `kubectl replace` does. */
    replace: (edits: Edits = {}, suffix = '') => request('PUT', path + suffix, edited(base, edits)),
    merge: (edits: Edits, suffix = '') => patch('merge-patch+json', edited({}, edits), suffix),
    strategic: (edits: Edits, suffix = '') =>
      patch('strategic-merge-patch+json', edited({}, edits), suffix),
    jsonPatch: (operations: unknown, suffix = '') => patch('json-patch+json', operations, suffix),
    /** Applies the manifest with edits. */
    apply: (edits: Edits = {}, suffix = '') => applied(edited(base, edits), suffix),
    /** Applies only these fields. */
    applyOnly: (edits: Edits, suffix = '') =>
      applied(edited({ apiVersion, kind, metadata: { name } }, edits), suffix),
    post: (suffix: string, body: unknown) => request('POST', path + suffix, body),
    get: (suffix = '') => request('GET', path + suffix),
    list: (query = '') => request('GET', collection + query),
    table: (query = '') => withHeaders(request('GET', collection + query), AS_TABLE),
    remove: (query = '', options?: object) => request('DELETE', path + query, options),
    removeAll: (query = '', options?: object) => request('DELETE', collection + query, options),
  }
}

/** A case for each entry, whose step or steps `make` builds from the entry's value. */
export function each<Value>(
  make: (value: Value) => Step | readonly Step[],
  values: Readonly<Record<string, Value>>,
): Cases {
  return Object.fromEntries(Object.entries(values).map(([title, value]) => [title, make(value)]))
}
