import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { canonicalObject } from '../../../api/canonical.ts'
import { MalformedObjectError } from '../../../api/malformed-object-error.ts'
import type {
  MutatingAdmissionPolicySpec,
  Mutation,
} from '../../../api/generated/admissionregistration.ts'
import { isObject } from '../../../api/json.ts'
import type { ApiFieldSchema, ApiTypeSchema } from '../../../api/schema.ts'
import { internalError } from '../../api-error.ts'
import { mergeValues } from '../../merge/apply/merge-values.ts'
import { rootTopology, topologyOf } from '../../merge/apply/topology.ts'
import { FailedTestError, PatchError } from '../../merge/patch/errors.ts'
import { applyJsonPatch } from '../../merge/patch/json-patch.ts'
import {
  COST_MAX,
  AdmissionCelEvaluator,
  meetsConditions,
} from '../matching/admission-cel-evaluator.ts'
import type { VersionedAdmissionRequest } from '../matching/versions.ts'
import type { AdmissionPluginDeps } from '../plugin.ts'
import { normalized, objectSchemaOf } from '../webhook/patch.ts'
import type { PolicyEvaluationInput } from './judge.ts'
import { isWide } from '../../../api/numbers/wide-integer.ts'

/** What a mutating policy makes of one request with one parameter. */
export interface PolicyMutationResult {
  /** Whether its match conditions hold. */
  readonly isMatched: boolean
  /** Undefined if no mutation was applied. */
  readonly object: JsonObject | undefined
  /** The failure policy decides about these. A mutation that fails does not stop the next. */
  readonly errors: readonly string[]
}

type PolicyPatchResult = { readonly object: JsonObject } | { readonly error: string }

/**
 * Evaluates the match conditions of a policy and, if `isDue`, applies its mutations in order.
 * Throws a 500 if a JSON patch leaves something that is no object of its kind.
 */
export function evaluatePolicy(
  { variables, matchConditions = [], mutations = [] }: MutatingAdmissionPolicySpec,
  { request, params, namespaceObject }: PolicyEvaluationInput,
  services: AdmissionPluginDeps,
  isDue: boolean,
): PolicyMutationResult {
  const isMet = meetsConditions(matchConditions, request, services, { params, variables })
  if (isMet !== true || !isDue || request.object === null) {
    const errors = typeof isMet === 'boolean' ? [] : [isMet.error]
    return { isMatched: isMet === true, object: undefined, errors }
  }
  const errors: string[] = []
  let object: JsonObject | undefined
  for (const mutation of mutations) {
    const current = { ...request, object: object ?? request.object }
    const inputs = { params, namespaceObject, variables }
    const result = applyMutation(
      mutation,
      current,
      new AdmissionCelEvaluator(current, services, inputs, COST_MAX),
    )
    if ('error' in result) errors.push(result.error)
    else object = result.object
  }
  return { isMatched: true, object, errors }
}

function applyMutation(
  { patchType, jsonPatch, applyConfiguration }: Mutation,
  { kind, attributes, object }: VersionedAdmissionRequest & { readonly object: JsonObject },
  evaluator: AdmissionCelEvaluator,
): PolicyPatchResult {
  const target = { kind, subresource: attributes.subresource }
  const isJsonPatch = patchType === 'JSONPatch'
  const result = isJsonPatch
    ? evaluator.evaluate(jsonPatch?.expression ?? '', 'json-patch')
    : evaluator.evaluate(applyConfiguration?.expression ?? '', 'object')
  if ('error' in result) return result
  const apply = isJsonPatch ? withJsonPatch : withConfiguration
  const patched = apply(
    objectSchemaOf(target),
    object,
    result.value as JsonValue,
    'openApi' in kind,
  )
  return 'error' in patched ? patched : { object: normalized(target, patched.object) }
}

/** A patch whose `test` fails changes nothing. Unknown fields of a custom resource are pruned. */
function withJsonPatch(
  schema: ApiTypeSchema,
  live: JsonObject,
  patch: JsonValue,
  isCustom: boolean,
): PolicyPatchResult {
  try {
    const unknown: string[] = []
    const object = canonicalObject(schema, applyJsonPatch(live, patch), {
      unknown: (path) => unknown.push(`unknown field ${JSON.stringify(path)}`),
    })
    if (isCustom || unknown.length === 0) return { object }
    throw internalError(`strict decoding error: ${unknown.join(', ')}`)
  } catch (error) {
    if (error instanceof FailedTestError) return { object: live }
    if (error instanceof PatchError) return { error: `JSON Patch: ${error.message}` }
    throw error instanceof MalformedObjectError ? internalError(error.message) : error
  }
}

/** Merges as server-side apply does, but without field managers, so nothing is removed. */
function withConfiguration(
  schema: ApiTypeSchema,
  live: JsonObject,
  given: JsonValue,
): PolicyPatchResult {
  const refused = (why: string): PolicyPatchResult => ({ error: `error applying patch: ${why}` })
  const untyped = (why: string): PolicyPatchResult => {
    return refused(`failed to convert patch object to typed object: ${why}`)
  }
  const unknown: string[] = []
  let config: JsonObject
  try {
    config = canonicalObject(schema, given, { isPart: true, unknown: (at) => unknown.push(at) })
  } catch (error) {
    if (error instanceof MalformedObjectError) return untyped(error.message)
    throw error
  }
  if (unknown.length > 0) return untyped(`.${unknown[0]}: field not declared in schema`)
  const atomics = atomicsIn(schema, config, '')
  if (atomics.length > 0) {
    const why = `may not mutate atomic arrays, maps or structs: ${atomics.join(', ')}`
    return refused(`invalid ApplyConfiguration: ${why}`)
  }
  return { object: mergeValues(rootTopology(schema), live, config) as JsonObject }
}

/** The paths of the lists, maps and structs that a merge would replace as a whole. */
function atomicsIn(type: ApiTypeSchema, object: JsonObject, at: string): readonly string[] {
  return Object.entries(object).flatMap(([name, value]) => {
    const field = type.byName.get(name)
    return field === undefined ? [] : atomicsOfField(field, value, `${at}.${name}`)
  })
}

function atomicsOfField(field: ApiFieldSchema, value: JsonValue, at: string): readonly string[] {
  if (typeof value !== 'object' || value === null || isWide(value)) return []
  const own = topologyOf(field).type === 'leaf' ? [at] : []
  const type = field.object?.()
  if (type === undefined || field.shape === 'map') return own
  if (isObject(value)) return [...own, ...atomicsIn(type, value, at)]
  const ofItems = value.filter(isObject).flatMap((item, index) => {
    const place = `${at}[${index}]`
    return [...(type.isAtomic ? [place] : []), ...atomicsIn(type, item, place)]
  })
  return [...own, ...ofItems]
}
