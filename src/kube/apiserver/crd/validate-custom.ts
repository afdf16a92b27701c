import type { ErrorObject, Options, ValidateFunction } from 'ajv'
import { loadPackage } from '../../../base/packages/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import {
  invalidValue,
  required,
  tooLong,
  tooMany,
  unsupported,
  wrongType,
  type Problem,
} from '../validation/problem.ts'
import { hasRules } from './compiled-rules.ts'
import type { CustomKind } from './custom-kinds.ts'
import { linearPattern } from '../cel/linear-pattern.ts'
import { repeatedValues } from './repeated-values.ts'
import { ruleProblems } from './rule-problems.ts'
import { scaleProblems } from './scale-problems.ts'
import { textFormats } from './text-formats.ts'
import { unchangedIn } from './unchanged.ts'
import { isObject, jsonTypeOf, textOf, withFields } from '../../api/json.ts'
import { isWide } from '../../api/numbers/wide-integer.ts'
import { EXACT_KEYWORDS, rounded } from './exact-keywords.ts'

/**
 * The regex engine for ajv. ajv caches patterns by `toString()`, so without one every field would
 * be checked against the schema's first pattern. `code` matters only for standalone code
 * generation.
 */
const regExp = Object.assign(
  (source: string) => ({ test: linearPattern(source).test, toString: () => source }),
  { code: 'linearPattern' },
)

const OPTIONS: Options = {
  code: { regExp },
  allErrors: true,
  strict: false,
  strictNumbers: true,
  formats: textFormats,
  // The CRD is already validated, and each Ajv instance would compile the meta-schema again.
  validateSchema: false,
  meta: false,
  logger: false,
  verbose: true,
}
const compiled = new WeakMap<JsonObject, ValidateFunction>()

/**
 * Errors after which CEL rules are skipped, because the object lacks the shape that they assume.
 */
const BLOCKING_REASONS = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
])

const UNCHECKED = invalidValue(
  '<nil>',
  null,
  'some validation rules were not checked because the object was invalid; ' +
    'correct the existing errors to complete validation',
)

/**
 * Validates a custom resource against its schema, with Kubernetes' error texts. CEL rules run only
 * if the object has the right shape.
 */
export function customProblems(
  { openApi, scale }: Pick<CustomKind, 'openApi'> & Partial<Pick<CustomKind, 'scale'>>,
  object: JsonObject,
  live: JsonObject | undefined,
  warn: (text: string) => void = () => {},
): readonly Problem[] {
  let validate = compiled.get(openApi)
  if (validate === undefined) {
    const { Ajv } = loadPackage('ajv')
    // One Ajv instance per schema, because an instance retains everything that it compiles.
    const ajv = new Ajv(OPTIONS)
    for (const one of EXACT_KEYWORDS) ajv.removeKeyword(String(one.keyword)).addKeyword(one)
    validate = ajv.compile(toJsonSchema(openApi) as object)
    compiled.set(openApi, validate)
  }
  const errors = validate(rounded(object))
    ? []
    : newErrors(validate.errors ?? [], unchangedIn(openApi, object, live))
  const wrong = errors.flatMap((one) => problemOf(one, object))
  // Ratcheting: an object that already had duplicates can still be updated.
  const wasRepeated = live !== undefined && repeatedValues(openApi, live).length > 0
  const inScale = scale === undefined ? [] : scaleProblems(scale, object, live)
  const found = [...wrong, ...inScale, ...(wasRepeated ? [] : repeatedValues(openApi, object))]
  if (!found.some(({ reason }) => BLOCKING_REASONS.has(reason))) {
    return [...found, ...ruleProblems(openApi, object, live, warn)]
  }
  return hasRules(openApi) ? [...found, UNCHECKED] : found
}

/** Ratcheting: drops errors in unchanged values, which would block even a finalizer's removal. */
function newErrors(
  errors: readonly ErrorObject[],
  isUnchanged: (pointer: string) => boolean,
): readonly ErrorObject[] {
  const found = errors.filter(({ instancePath }) => !isUnchanged(instancePath))
  // `anyOf` is reported through the errors of its branches, which may all be in unchanged fields.
  return found.some(({ keyword }) => keyword === 'anyOf') ? errors : found
}

/** Translates an OpenAPI schema to JSON Schema. */
function toJsonSchema(schema: JsonValue): JsonValue {
  if (Array.isArray(schema)) return schema.map((one: JsonValue) => toJsonSchema(one))
  if (!isObject(schema)) return rounded(schema)
  const { nullable, 'x-kubernetes-int-or-string': isEither, ...rest } = schema
  const inner = Object.entries(withBounds(rest))
    .filter(([name]) => !name.startsWith('x-') && name !== 'default' && name !== 'example')
    .map(([name, value]) => [name, partToJsonSchema(name, value)] as const)
  const made = Object.fromEntries(inner)
  if (made['type'] === 'integer') made['int64'] = true
  if (isEither === true) {
    return { ...made, type: ['integer', 'string', ...(nullable === true ? ['null'] : [])] }
  }
  return nullable === true && typeof made['type'] === 'string'
    ? { ...made, type: [made['type'], 'null'] }
    : made
}

/** `exclusiveMinimum` and `exclusiveMaximum` are flags in OpenAPI, but bounds in JSON Schema. */
function withBounds(schema: JsonObject): JsonObject {
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, ...rest } = schema
  return withFields(rest, {
    [exclusiveMinimum === true ? 'exclusiveMinimum' : 'minimum']: minimum,
    [exclusiveMaximum === true ? 'exclusiveMaximum' : 'maximum']: maximum,
  })
}

function partToJsonSchema(word: string, value: JsonValue): JsonValue {
  if (word === 'enum') return value
  if (word !== 'properties' || !isObject(value)) return toJsonSchema(value)
  // A property may have the name of a schema keyword.
  const fields = Object.entries(value).map(([name, one]) => [name, toJsonSchema(one)] as const)
  return Object.fromEntries(fields)
}

function problemOf(error: ErrorObject, object: JsonObject): readonly Problem[] {
  const { keyword, instancePath, params, schema } = error
  const field = pathOf(instancePath)
  const value = stepsOf(instancePath).reduce<JsonValue>(
    (outer, step) => (outer as JsonObject)[step] ?? null,
    object,
  )
  const body = `${field} in body`
  const given = params as Readonly<Record<string, unknown>>
  const limit = textOf(schema as JsonValue)
  switch (keyword) {
    case 'required': {
      const name = String(given['missingProperty'])
      return [required(field === '' ? name : `${field}.${name}`)]
    }
    case 'enum':
      return [unsupported(field, value, (schema as readonly unknown[]).map(String))]
    case 'type':
      return [
        wrongType(
          field,
          typeOf(value),
          `${body} must be of type ${String(given['type'])}: "${typeOf(value)}"`,
        ),
      ]
    case 'pattern':
      return [invalidValue(field, value, `${body} should match '${String(given['pattern'])}'`)]
    case 'format': {
      const wanted = `${body} must be of type ${String(given['format'])}: "${textOf(value)}"`
      return [{ ...invalidValue(field, value, wanted), reason: 'FieldValueTypeInvalid' }]
    }
    case 'minimum':
      return [invalidValue(field, value, `${body} should be greater than or equal to ${limit}`)]
    case 'maximum':
      return [invalidValue(field, value, `${body} should be less than or equal to ${limit}`)]
    case 'exclusiveMinimum':
      return [invalidValue(field, value, `${body} should be greater than ${limit}`)]
    case 'exclusiveMaximum':
      return [invalidValue(field, value, `${body} should be less than ${limit}`)]
    case 'multipleOf':
      return [invalidValue(field, value, `${body} should be a multiple of ${limit}`)]
    case 'int64':
      return [wrongType(field, 'number', `${body} must be of type integer: "number"`)]
    case 'minLength':
      return [invalidValue(field, value, `${body} should be at least ${limit} chars long`)]
    case 'maxLength':
      return [tooLong(field, Number(limit))]
    case 'minItems':
      return [
        invalidValue(
          field,
          (value as readonly unknown[]).length,
          `${body} should have at least ${limit} items`,
        ),
      ]
    case 'maxItems':
      return [tooMany(field, (value as readonly unknown[]).length, Number(limit))]
    // The errors of their branches are reported instead.
    case 'anyOf':
    case 'if':
      return []
    default:
      return [invalidValue(field, value, `${body} must satisfy ${keyword}`)]
  }
}

/** Converts `/spec/items/0/name` to `spec.items[0].name`. */
function pathOf(pointer: string): string {
  return stepsOf(pointer).reduce((path, step) => {
    if (/^\d+$/.test(step)) return `${path}[${step}]`
    return path === '' ? step : `${path}.${step}`
  }, '')
}

function stepsOf(pointer: string): readonly string[] {
  return pointer
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
}

function typeOf(value: JsonValue): string {
  return Number.isSafeInteger(value) || isWide(value) ? 'integer' : jsonTypeOf(value)
}
