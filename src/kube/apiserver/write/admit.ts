import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { convertObject } from '../../api/convert.ts'
import { nameOf, withMetadata } from '../../api/metadata.ts'
import { CachedAdmissionObjectReader } from '../admission/cached-admission-object-reader.ts'
import { runMutating, runValidating } from '../admission/chain.ts'
import type {
  AdmissionAttributes,
  AdmissionObjectReader,
  AdmissionOperation,
} from '../admission/plugin.ts'
import { invalid, type ApiErrorCause } from '../api-error.ts'
import type { CustomKind } from '../crd/custom-kinds.ts'
import { customProblems, withinStatus } from '../crd/validate-custom.ts'
import { finishCreate, prepareForUpdate } from '../registry/prepare.ts'
import { viewOf } from '../registry/subresources.ts'
import { validate } from '../validation/validate.ts'
import type { ProposedObjectChange, ApiWriteContext, ApiWriteTarget } from './target.ts'

/**
 * Takes a proposed version through mutating admission, validation and validating admission, and
 * returns the version to store. Rejects with `ApiError`.
 */
export async function admitVersion(
  target: ApiWriteTarget,
  live: JsonObject | undefined,
  proposed: JsonObject,
  lookup: AdmissionObjectReader,
): Promise<JsonObject> {
  const { kind, rules, subresource, plugins, user } = target
  // Plugins see a subresource such as `scale` as its client does.
  const view = viewOf(kind, subresource)
  const shown = (object: JsonObject): JsonObject => view?.read(object) ?? object
  const operation = live === undefined ? 'CREATE' : 'UPDATE'
  const attributes = attributesOf(target, operation, shown(proposed), live && shown(live))
  // A refusal that names no random suffix stays the same when a controller tries again.
  const unnamed = target.isNameGenerated === true ? { ...attributes, name: '' } : attributes
  const mutated = await runMutating(plugins, unnamed, lookup)

  let prepared = proposed
  if (live === undefined) prepared = finishCreate(kind, namedAs(proposed, mutated), mutated, user)
  else if (mutated !== attributes.object) {
    const whole = view?.write(proposed, mutated) ?? mutated
    const canonical = canonicalObject(kind.schema(), whole, { known: proposed })
    prepared = prepareForUpdate(kind, live, canonical, subresource)
  }
  prepared = rules.stampTimes?.(target, prepared, live) ?? prepared
  if (target.checkRights !== undefined) await target.checkRights(prepared, live)
  const planned = target.allocator?.plan(prepared, live) ?? prepared
  const name = live === undefined ? nameOf(planned) : target.name
  const final = { ...attributes, name, object: shown(planned) }
  const found =
    rules.contextProblems === undefined ? [] : await rules.contextProblems(final, lookup)
  check({ ...target, name }, planned, live, found)
  await runValidating(plugins, final, lookup)
  return planned
}

/** A mutating webhook may give a new object another name. */
function namedAs(draft: JsonObject, mutated: JsonObject): JsonObject {
  const name = nameOf(mutated)
  return name === nameOf(draft) ? draft : withMetadata(draft, { name })
}

/** Runs the admission chain for a delete. Rejects with `ApiError`. */
export async function admitDeletion(
  target: ApiWriteTarget,
  live: JsonObject | undefined,
  { deleteOptions }: ProposedObjectChange,
  lookup: AdmissionObjectReader,
): Promise<void> {
  const oldObject = live && convertObject(live, target.kind)
  const attributes = { ...attributesOf(target, 'DELETE', {}, oldObject), deleteOptions }
  await runMutating(target.plugins, attributes, lookup)
  await runValidating(target.plugins, attributes, lookup)
}

/**
 * Runs the admission chain for an object that is posted but not stored, such as a Binding. `check`
 * validates it between the two phases. Rejects with `ApiError`.
 */
export async function admitAction(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  posted: JsonObject,
  check: (object: JsonObject) => void = () => {},
): Promise<JsonObject> {
  const lookup = new CachedAdmissionObjectReader(context, false)
  const attributes = attributesOf(target, 'CREATE', posted, undefined)
  const object = await runMutating(target.plugins, attributes, lookup)
  check(object)
  await runValidating(target.plugins, { ...attributes, object }, lookup)
  return object
}

/**
 * Runs webhooks and policies for a request that changes no object: a review, or the options of an
 * exec, attach, portforward or proxy. Rejects with `ApiError`.
 */
export async function admitDynamically(
  context: ApiWriteContext,
  target: ApiWriteTarget,
  operation: 'CREATE' | 'CONNECT',
  given: JsonObject,
): Promise<JsonObject> {
  const lookup = new CachedAdmissionObjectReader(context, false)
  const plugins = target.plugins.filter(({ isDynamic }) => isDynamic === true)
  const attributes = attributesOf(target, operation, given, undefined)
  const object = await runMutating(plugins, attributes, lookup)
  await runValidating(plugins, { ...attributes, object }, lookup)
  return object
}

function attributesOf(
  { kind, subresource, namespace, name, user, notes, origin, isDryRun }: ApiWriteTarget,
  operation: AdmissionOperation,
  object: JsonObject,
  oldObject: JsonObject | undefined,
): AdmissionAttributes {
  return {
    operation,
    kind,
    subresource,
    namespace,
    name,
    object,
    oldObject,
    user,
    notes,
    origin,
    isDryRun,
  }
}

function check(
  { kind, rules, name, subresource, notes }: ApiWriteTarget,
  object: JsonObject,
  live: JsonObject | undefined,
  found: readonly ApiErrorCause[],
): void {
  const warn = (text: string): void => notes.warn(text)
  const custom = 'openApi' in kind ? customProblems(kind as CustomKind, object, live, warn) : []
  const own = subresource === 'status' ? custom.map(withinStatus) : custom
  const causes = [...validate(kind, object, live, subresource), ...own, ...found]
  if (causes.length === 0) causes.push(...(rules.lastProblems?.(object, live) ?? []))
  if (causes.length === 0) {
    rules.warnings?.(object, live).forEach(warn)
    return
  }
  const view = 'openApi' in kind ? undefined : viewOf(kind, subresource)
  throw invalid(view?.shown ?? kind, name, causes)
}
