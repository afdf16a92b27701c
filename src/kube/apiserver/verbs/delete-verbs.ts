import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { uidOf } from '../../api/metadata.ts'
import { convertObject } from '../../api/convert.ts'
import { isObject, textIn, textOf } from '../../api/json.ts'
import { typeSchema } from '../../api/types.ts'
import { metaAnswer } from '../http/response.ts'
import { ApiError, successStatus } from '../api-error.ts'
import { isDryRun, selectionOf, type Call } from '../http/request.ts'
import { deletion, orphansByDefault, type DeleteOptions } from '../write/deletion.ts'
import { write } from '../write/write.ts'
import { returnsDeletedObject } from './returns-deleted.ts'
import { listResponse } from './list-response.ts'
import { readContentType } from '../http/negotiate.ts'
import { readObject } from './read-object.ts'
import {
  withoutWarnings,
  listConverted,
  writeTarget,
  objectResponse,
  type Outcome,
  type ApiContext,
} from '../context.ts'

const ORPHANED_PODS =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background ' +
  'to remove them or set propagationPolicy=Orphan to suppress this warning'

/** The `delete` verb. */
export async function remove(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, form } = call
  const options = await deleteOptions(call)
  const target = { ...writeTarget(context, call), isDryRun: options.isDryRun }
  const { object, isGone } = await write(context, target, deletion(target, options))
  const answer =
    !isGone || returnsDeletedObject(kind)
      ? objectResponse(context, call, convertObject(object, kind), false)
      : metaAnswer(200, successStatus(kind, target.name, uidOf(object)), form)
  const isWarned = kind.kind === 'Job' && orphansByDefault(kind) && !options.propagation
  return { answer, warnings: isWarned ? [ORPHANED_PODS] : [] }
}

/** How many objects a `deletecollection` deletes at once, so that they share the store's syncs. */
const DELETES_MAX = 16

/** The `deletecollection` verb: deletes each selected object as `delete` does. */
export async function removeMany(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, home, form } = call
  const options = await deleteOptions(call)
  const selection = selectionOf(call)
  const all = { limit: 0, continued: '', resourceVersion: '', match: '' } as const
  const listed = await listConverted(context, kind, { ...all, selection })
  const removeOne = async (path: string): Promise<void> => {
    const name = path.slice(home.length).split('/').at(-1) ?? ''
    const target = { ...writeTarget(context, call), path, name, isDryRun: options.isDryRun }
    await write(context, target, deletion(target, options)).catch((error: unknown) => {
      // Another client may have deleted it first.
      if (!(error instanceof ApiError) || error.code !== 'NotFound') throw error
    })
  }
  for (let at = 0; at < listed.objects.length; at += DELETES_MAX) {
    await Promise.all(listed.objects.slice(at, at + DELETES_MAX).map(({ path }) => removeOne(path)))
  }
  return withoutWarnings(
    await listResponse(kind, listed, form, context.clock.wallTime(), () => context.registry.turn()),
  )
}

async function deleteOptions(call: Call): Promise<DeleteOptions> {
  const body = await call.body()
  const encoding = readContentType(call.request.headers['content-type'])
  if (body.length === 0) return readDeleteOptions(call, {})
  const schema = typeSchema('meta.v1.DeleteOptions')
  const expected = { apiVersion: 'v1', kind: 'DeleteOptions', schema, anyVersion: true }
  return readDeleteOptions(call, readObject(body, encoding, expected, 'Ignore').object)
}

/** Reads the delete options from the body and the query. Throws `ApiError`. */
export function readDeleteOptions(call: Call, given: JsonObject): DeleteOptions {
  const { query } = call
  const { preconditions, gracePeriodSeconds, propagationPolicy, orphanDependents } = given
  const seen = isObject(preconditions) ? preconditions : {}
  const grace = query.get('gracePeriodSeconds') ?? gracePeriodSeconds
  const policy = query.get('propagationPolicy') ?? propagationPolicy
  const orphans = query.get('orphanDependents') ?? textOf(orphanDependents)
  const olderPolicy = orphans === 'true' ? 'Orphan' : 'Background'
  return {
    graceSeconds: readGrace(grace),
    propagation: readPropagation(policy) ?? (orphans === '' ? undefined : olderPolicy),
    uid: textIn(seen, 'uid'),
    resourceVersion: textIn(seen, 'resourceVersion'),
    isDryRun: isDryRun(call) || (Array.isArray(given['dryRun']) && given['dryRun'].includes('All')),
  }
}

function readGrace(grace: JsonValue | undefined): number | undefined {
  if (grace === undefined) return undefined
  if (Number.isInteger(Number(grace))) return Number(grace)
  throw new ApiError('BadRequest', `strconv.ParseInt: parsing "${textOf(grace)}": invalid syntax`)
}

function readPropagation(policy: JsonValue | undefined): DeleteOptions['propagation'] {
  if (policy === undefined || policy === null || policy === '') return undefined
  if (policy === 'Background' || policy === 'Foreground' || policy === 'Orphan') return policy
  const message = `propagationPolicy: Unsupported value: "${textOf(policy)}"`
  throw new ApiError('Invalid', message)
}
