import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf, nameOf, withMetadata } from '../../api/metadata.ts'
import { viewOf } from '../registry/subresources.ts'
import { warningsOf } from '../validation/warnings.ts'
import { convertObject } from '../../api/convert.ts'
import { partOf } from '../../api/json.ts'
import { precisionWarnings } from '../../api/rounded-numbers.ts'
import { MEDIA_TYPES } from '../http/negotiate.ts'
import { ApiError, notFound } from '../api-error.ts'
import { numberIn, pathOf, selectionOf, validationOf, type Call } from '../http/request.ts'
import { checkName, expected, requestObject, inNamespace } from './request-object.ts'
import { generatedName } from '../../api/objects/generate-name.ts'
import { listResponse } from './list-response.ts'
import { readVersion, waitFor } from './list-objects.ts'
import { readPatch, readPatchType } from './patch-object.ts'
import { checkFields, readObject } from './read-object.ts'
import {
  withoutWarnings,
  listConverted,
  writeTarget,
  objectResponse,
  type Outcome,
  type ApiContext,
} from '../context.ts'
import { adjustment, application, creation, modification } from '../write/changes.ts'
import { replacement } from '../write/replacement.ts'
import type { Written } from '../write/target.ts'
import { write } from '../write/write.ts'

/** How many generated names a create tries before it reports that the name is taken. */
const NAMES_MAX = 8

/** The `get` verb. */
export async function get(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, target, query } = call
  const version = query.get('resourceVersion') ?? ''
  const path = pathOf(call)
  if (version !== '') await waitFor(context.registry, readVersion(version))
  const isAtHand = version === '0' && context.convert === undefined
  const known = isAtHand ? context.registry.index.get(path)?.stored : undefined
  const stored = known ?? (await context.store.read(path))
  if (stored === undefined) throw notFound(kind, target.name)
  return withoutWarnings(objectResponse(context, call, convertObject(stored.read(), kind), false))
}

/** The `list` verb. */
export async function list(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, query, form } = call
  const listed = await listConverted(context, kind, {
    selection: selectionOf(call),
    limit: numberIn(query, 'limit', 0),
    continued: query.get('continue') ?? '',
    resourceVersion: query.get('resourceVersion') ?? '',
    match: query.get('resourceVersionMatch') ?? '',
  })
  return withoutWarnings(
    await listResponse(kind, listed, form, context.clock.wallTime(), () => context.registry.turn()),
  )
}

/** The `create` verb, with support for `generateName`. */
export async function create(context: ApiContext, call: Call): Promise<Outcome> {
  const { object, warnings } = await requestObject(call)
  const written = await createNamed(context, call, inNamespace(call, object))
  return writeOutcome(context, call, written, warnings)
}

async function createNamed(context: ApiContext, call: Call, object: JsonObject): Promise<Written> {
  const { random } = context
  const { generateName } = metadataOf(object)
  const isNameGenerated = nameOf(object) === '' && typeof generateName === 'string'
  for (let attempt = 1; ; attempt++) {
    const name = isNameGenerated ? generatedName(random, generateName) : nameOf(object)
    const path = pathOf(call, name)
    const target = { ...writeTarget(context, call), name, path, isNameGenerated }
    try {
      return await write(context, target, creation(target, withMetadata(object, { name }), random))
    } catch (error) {
      const isTaken = error instanceof ApiError && error.code === 'AlreadyExists'
      if (!isTaken || !isNameGenerated || attempt === NAMES_MAX) throw error
    }
  }
}

/** The response to a write. Warnings about the object follow those from decoding the request. */
function writeOutcome(
  context: ApiContext,
  call: Call,
  { object, before, stored }: Written,
  warnings: readonly string[],
): Outcome {
  const { kind, target, form } = call
  const isNew = before === undefined
  const isAsStored =
    form.encoding === 'json' &&
    form.as === 'object' &&
    !form.isPretty &&
    target.subresource !== 'scale'
  const answer =
    stored !== undefined && isAsStored
      ? {
          status: isNew ? 201 : 200,
          type: MEDIA_TYPES.json,
          pieces: [Buffer.concat(stored.pieces())],
        }
      : objectResponse(context, call, object, isNew)
  const own = target.subresource === '' ? warningsOf(kind, object, before) : []
  return { answer, warnings: [...warnings, ...own, ...precisionWarnings(object)] }
}

/** The `update` verb. */
export async function update(context: ApiContext, call: Call): Promise<Outcome> {
  const { object, warnings } = await requestObject(call)
  checkName(call, nameOf(object))
  const target = writeTarget(context, call)
  const whole = inNamespace(call, object)
  const view = viewOf(call.kind, call.target.subresource)
  const change =
    view === undefined
      ? replacement(target, whole, context.random)
      : adjustment(target, (live) => view.write(live, whole))
  const written = await write(context, target, change)
  return writeOutcome(context, call, written, warnings)
}

/** The `patch` verb: JSON patch, merge patch, strategic merge patch or server-side apply. */
export async function patch(context: ApiContext, call: Call): Promise<Outcome> {
  const { kind, query, request } = call
  const type = readPatchType(kind, request.headers['content-type'])
  const body = await call.body()
  const target = writeTarget(context, call)
  if (type !== 'apply') return applyPatch(context, call, readPatch(kind, type, body))
  if (query.get('fieldManager') === null) {
    throw new ApiError('BadRequest', 'fieldManager is required for apply patch')
  }
  const { object, warnings } = readObject(body, 'yaml', expected(call), validationOf(call), true)
  const force = query.get('force') === 'true'
  if (metadataOf(object)['managedFields'] !== undefined) {
    throw new ApiError('BadRequest', 'metadata.managedFields must be nil')
  }
  checkName(call, nameOf(object) || call.target.name)
  const stated = ofWhole(call, object)
  const config = inNamespace(call, withMetadata(stated, { name: call.target.name }))
  const written = await write(context, target, application(target, config, force, context.random))
  return writeOutcome(context, call, written, warnings)
}

/** Translates a configuration applied to `scale` into one for the object itself. */
function ofWhole({ kind, target }: Call, config: JsonObject): JsonObject {
  const view = viewOf(kind, target.subresource)
  if (view === undefined) return config
  const bare = { apiVersion: kind.apiVersion, kind: kind.kind }
  return partOf(config, 'spec')['replicas'] === undefined ? bare : view.write(bare, config)
}

/** Patches an object, or the view of it that the subresource presents. */
async function applyPatch(
  context: ApiContext,
  call: Call,
  patch: (live: JsonObject) => JsonObject,
): Promise<Outcome> {
  const view = viewOf(call.kind, call.target.subresource)
  const validation = validationOf(call)
  let warnings: readonly string[] = []
  const changed = (seen: JsonObject, known?: JsonObject): JsonObject => {
    const read = checkFields(patch(seen), expected(call), validation, { known })
    warnings = read.warnings
    checkName(call, nameOf(read.object) || call.target.name)
    return inNamespace(call, read.object)
  }
  const target = writeTarget(context, call)
  // The schema of a stored custom resource may have changed since it was written.
  const isTrusted = !('definition' in call.kind)
  const change =
    view === undefined
      ? modification(target, (live) => changed(live, isTrusted ? live : undefined))
      : adjustment(target, (live) => view.write(live, changed(view.read(live))))
  return writeOutcome(context, call, await write(context, target, change), warnings)
}
