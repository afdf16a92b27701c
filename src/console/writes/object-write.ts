import { isSameJson, partOf, valueAt, withFields } from '../../kube/api/json.ts'
import type { JsonObject } from '../../proto/index.ts'
import { overwrittenFields } from './overwritten-fields.ts'

/** A change to the object at a path. */
export interface ConsoleObjectWrite {
  /** `create` posts to a collection, and `force` is an apply that takes fields from others. */
  readonly verb: 'create' | 'patch' | 'apply' | 'force' | 'delete'
  readonly path: string
  readonly body: JsonObject
}

/** What a write has done, or would do. */
export interface ObjectWriteOutcome {
  /** Undefined for an object that is new. */
  readonly before: JsonObject | undefined
  readonly after: JsonObject
  readonly warnings: readonly string[]
}

/** The Kubernetes API, as a write needs it. */
export interface ObjectWriteApi {
  /** Undefined if there is no such object. */
  readonly read: (path: string) => Promise<JsonObject | undefined>
  readonly send: (write: ConsoleObjectWrite) => Promise<Omit<ObjectWriteOutcome, 'before'>>
  /** Whether `send` was refused because the object has another version by now. */
  readonly isStale: (error: unknown) => boolean
}

const APPLY = { method: 'PATCH', contentType: 'application/apply-patch+yaml' }
const REQUESTS = {
  create: { method: 'POST', contentType: 'application/json' },
  patch: { method: 'PATCH', contentType: 'application/merge-patch+json' },
  apply: APPLY,
  force: APPLY,
  delete: { method: 'DELETE', contentType: 'application/json' },
}
/** How often a write is tried on an object whose other fields keep changing. */
const ATTEMPTS = 8

/** The HTTP request of a write. */
export function requestOf(
  { verb, path, body }: ConsoleObjectWrite,
  isDryRun: boolean,
): Readonly<Record<'method' | 'path' | 'contentType' | 'body', string>> {
  const query = [
    isDryRun && 'dryRun=All',
    verb === 'force' && 'force=true',
    verb !== 'delete' && 'fieldManager=keelson-console&fieldValidation=Strict',
  ].filter(Boolean)
  const url = query.length === 0 ? path : `${path}?${query.join('&')}`
  return { ...REQUESTS[verb], path: url, body: JSON.stringify(body, refuseInexact) }
}

/**
 * A compare-and-swap: the server takes the write only for the version that was just read. With
 * `reviewed`, the write is refused if it would undo a change that the user has not seen.
 */
export async function writeOnLatest(
  api: ObjectWriteApi,
  write: ConsoleObjectWrite,
  reviewed?: { readonly before?: JsonObject | undefined },
): Promise<ObjectWriteOutcome> {
  for (let attempt = 1; ; attempt++) {
    const before = write.verb === 'create' ? undefined : await api.read(write.path)
    const fields = reviewed ? conflictsOf(write, reviewed.before, before).join(', ') : ''
    if (fields !== '') {
      throw new Error(`Not saved, because these fields have changed since your review: ${fields}.`)
    }
    const resourceVersion = valueAt(before ?? {}, 'metadata.resourceVersion')
    // The text of a deleted object has its old uid, with which the server would not create it.
    const version = before === undefined ? { resourceVersion, uid: undefined } : { resourceVersion }
    const metadata = withFields(partOf(write.body, 'metadata'), version)
    try {
      return { before, ...(await api.send({ ...write, body: { ...write.body, metadata } })) }
    } catch (error) {
      if (!api.isStale(error) || attempt === ATTEMPTS) throw error
    }
  }
}

/** What a write that was based on one version would overwrite in a later one. */
export function conflictsOf(
  { body }: ConsoleObjectWrite,
  base: JsonObject | undefined,
  latest: JsonObject | undefined,
): readonly string[] {
  const isSame = valueAt(base ?? {}, 'metadata.uid') === valueAt(latest ?? {}, 'metadata.uid')
  return isSame ? overwrittenFields(body, base, latest) : ['the whole object (it has another uid)']
}

/** An apply of the same values still adds its manager, which does not count as a change. */
export function effectOf({
  before,
  after,
}: ObjectWriteOutcome): 'Created' | 'Changed' | 'Unchanged' {
  const content = (object: JsonObject): JsonObject => {
    const left = { managedFields: undefined, resourceVersion: undefined }
    return { ...object, metadata: withFields(partOf(object, 'metadata'), left) }
  }
  if (before === undefined) return 'Created'
  return isSameJson(content(before), content(after)) ? 'Unchanged' : 'Changed'
}

/** Whether a refusal says that some object does not exist. Admission gives that the status 403. */
export function namesMissingObject(message: string): boolean {
  return /not found|\bno \w+ with name \S+ was found/.test(message)
}

/** JavaScript has rounded such a number, and JSON would turn an infinite one into null. */
function refuseInexact(name: string, value: unknown): unknown {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
  throw new Error(`The number in "${name}" is too large for the console to send exactly.`)
}
