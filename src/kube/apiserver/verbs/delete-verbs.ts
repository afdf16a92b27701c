import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { admitDeletion } from '../admission/lifecycle.ts'
import { uidOf } from '../../api/metadata.ts'
import { convertObject } from '../../api/convert.ts'
import { isObject, textIn, textOf } from '../../api/json.ts'
import { typeSchema } from '../../api/types.ts'
import { metaAnswer } from '../http/response.ts'
import { ApiError, successStatus } from '../api-error.ts'
import { isDryRun, pathOf, selectionOf, type Call } from '../http/request.ts'
import { deleteObject, type DeleteOptions } from './delete-object.ts'
import { returnsDeletedObject } from './returns-deleted.ts'
import { listResponse } from './list-response.ts'
import { readContentType } from '../http/negotiate.ts'
import { readObject } from './read-object.ts'
import {
  allocatorOf,
  withoutWarnings,
  listConverted,
  timeIn,
  objectResponse,
  type Outcome,
  type ApiContext,
} from '../context.ts'

/** The `delete` verb. */
export async function remove(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, target, form } = call
  admitDeletion(call)
  const options = await deleteOptions(context, call)
  const allocator = allocatorOf(context, kind)
  const place = { kind, path: pathOf(call), name: target.name, allocator }
  const { object, isGone } = await deleteObject(context.store, place, options)
  if (!isGone || returnsDeletedObject(kind)) {
    return withoutWarnings(objectResponse(context, call, convertObject(object, kind), false))
  }
  return withoutWarnings(metaAnswer(200, successStatus(kind, target.name, uidOf(object)), form))
}

/** The `deletecollection` verb: deletes the selected objects one by one. */
export async function removeMany(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, home, form } = call
  const options = await deleteOptions(context, call)
  const selection = selectionOf(call)
  const all = { limit: 0, continued: '', resourceVersion: '', match: '' } as const
  const listed = await listConverted(context, kind, { ...all, selection })
  const allocator = allocatorOf(context, kind)
  for (const { path } of listed.objects) {
    const name = path.slice(home.length).split('/').at(-1) ?? ''
    await deleteObject(context.store, { kind, path, name, allocator }, options).catch(
      (error: unknown) => {
        // Another client may have deleted it first.
        if (!(error instanceof ApiError) || error.code !== 'NotFound') throw error
      },
    )
  }
  return withoutWarnings(
    await listResponse(kind, listed, form, context.clock.wallTime(), () => context.registry.turn()),
  )
}

async function deleteOptions(context: ApiContext, call: Call): Promise<DeleteOptions> {
  const body = await call.body()
  const encoding = readContentType(call.request.headers['content-type'])
  if (body.length === 0) return readDeleteOptions(context, call, {})
  const schema = typeSchema('meta.v1.DeleteOptions')
  const expected = { apiVersion: 'v1', kind: 'DeleteOptions', schema, anyVersion: true }
  return readDeleteOptions(context, call, readObject(body, encoding, expected, 'Ignore').object)
}

/** Reads the delete options from the body and the query. Throws `ApiError`. */
export function readDeleteOptions(
  context: ApiContext,
  call: Call,
  given: JsonObject,
): DeleteOptions {
  const { query } = call
  const { preconditions, gracePeriodSeconds, propagationPolicy, orphanDependents } = given
  const seen = isObject(preconditions) ? preconditions : {}
  const grace = query.get('gracePeriodSeconds') ?? gracePeriodSeconds
  const policy = query.get('propagationPolicy') ?? propagationPolicy
  const isOrphan = (query.get('orphanDependents') ?? textOf(orphanDependents)) === 'true'
  return {
    graceSeconds: grace === undefined ? undefined : Number(grace),
    propagation: readPropagation(policy) ?? (isOrphan ? 'Orphan' : undefined),
    uid: textIn(seen, 'uid'),
    resourceVersion: textIn(seen, 'resourceVersion'),
    isDryRun: isDryRun(call) || (Array.isArray(given['dryRun']) && given['dryRun'].includes('All')),
    timeIn: (seconds) => timeIn(context, seconds),
  }
}

function readPropagation(policy: JsonValue | undefined): DeleteOptions['propagation'] {
  if (policy === undefined || policy === null || policy === '') return undefined
  if (policy === 'Background' || policy === 'Foreground' || policy === 'Orphan') return policy
  const message = `propagationPolicy: Unsupported value: "${textOf(policy)}"`
  throw new ApiError('Invalid', message)
}
