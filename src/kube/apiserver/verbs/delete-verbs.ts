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
import { isGivenBack } from './returns-deleted.ts'
import { listAnswer } from './list-response.ts'
import { readContentType } from '../http/negotiate.ts'
import { readObject } from './read-object.ts'
import {
  allocatorOf,
  answered,
  listConverted,
  timeIn,
  writtenAnswer,
  type Outcome,
  type World,
} from '../context.ts'

/** The `delete` verb. */
export async function remove(world: World, call: Call): Promise<Outcome> {
  const { kind, target, form } = call
  admitDeletion(call)
  const options = await deleteOptions(world, call)
  const allocator = allocatorOf(world, kind)
  const place = { kind, path: pathOf(call), name: target.name, allocator }
  const { object, isGone } = await deleteObject(world.store, place, options)
  if (!isGone || isGivenBack(kind)) {
    return answered(writtenAnswer(world, call, convertObject(object, kind), false))
  }
  return answered(metaAnswer(200, successStatus(kind, target.name, uidOf(object)), form))
}

/** The `deletecollection` verb: deletes the selected objects one by one. */
export async function removeMany(world: World, call: Call): Promise<Outcome> {
  const { kind, home, form } = call
  const options = await deleteOptions(world, call)
  const selection = selectionOf(call)
  const all = { limit: 0, continued: '', resourceVersion: '', match: '' } as const
  const listed = await listConverted(world, kind, { ...all, selection })
  const allocator = allocatorOf(world, kind)
  for (const { path } of listed.objects) {
    const name = path.slice(home.length).split('/').at(-1) ?? ''
    await deleteObject(world.store, { kind, path, name, allocator }, options).catch(
      (error: unknown) => {
        // Another client may have deleted it first.
        if (!(error instanceof ApiError) || error.code !== 'NotFound') throw error
      },
    )
  }
  return answered(
    await listAnswer(kind, listed, form, world.clock.wallTime(), () => world.registry.turn()),
  )
}

async function deleteOptions(world: World, call: Call): Promise<DeleteOptions> {
  const body = await call.body()
  const encoding = readContentType(call.request.headers['content-type'])
  if (body.length === 0) return readDeleteOptions(world, call, {})
  const schema = typeSchema('meta.v1.DeleteOptions')
  const expected = { apiVersion: 'v1', kind: 'DeleteOptions', schema, anyVersion: true }
  return readDeleteOptions(world, call, readObject(body, encoding, expected, 'Ignore').object)
}

/** Reads the delete options from the body and the query. Throws `ApiError`. */
export function readDeleteOptions(world: World, call: Call, given: JsonObject): DeleteOptions {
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
    timeIn: (seconds) => timeIn(world, seconds),
  }
}

function readPropagation(policy: JsonValue | undefined): DeleteOptions['propagation'] {
  if (policy === undefined || policy === null || policy === '') return undefined
  if (policy === 'Background' || policy === 'Foreground' || policy === 'Orphan') return policy
  const message = `propagationPolicy: Unsupported value: "${textOf(policy)}"`
  throw new ApiError('Invalid', message)
}
