import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject, type ObjectCanonicalizeOptions } from '../../api/canonical.ts'
import { MalformedObjectError } from '../../api/malformed-object-error.ts'
import { parseJson } from '../../api/nesting.ts'
import { decodeObject, openEnvelope } from '../../api/protobuf/protobuf.ts'
import type { ApiTypeSchema } from '../../api/schema.ts'
import { ApiError, invalid, untypedConfig } from '../api-error.ts'
import type { ObjectEncoding } from '../http/negotiate.ts'
import { parseJsonStrictly, parseYaml, parseYamlStrictly } from '../http/parse-body.ts'
import { isObject, textOf, withFields } from '../../api/json.ts'
import { groupVersion } from '../../api/kinds.ts'
import { metadataOf, nameOf, withMetadata } from '../../api/metadata.ts'
import { invalidValue } from '../validation/problem.ts'

/** How unknown and duplicate fields are handled. */
export type FieldValidationMode = 'Ignore' | 'Warn' | 'Strict'

/** The type that a request body must have. */
export interface ExpectedBodyType {
  readonly apiVersion: string
  readonly kind: string
  readonly schema: ApiTypeSchema
  /** Accepts any `apiVersion`, for types that every group serves. */
  readonly anyVersion?: boolean
  /** Another `kind` in a custom resource is an invalid field, not an unreadable body. */
  readonly isCustom?: boolean
}

/** A decoded request body and its warnings. */
export interface DecodedRequestObject {
  readonly object: JsonObject
  readonly warnings: readonly string[]
}

/** Decodes a request body. Throws `ApiError`. */
export function readObject(
  body: Buffer,
  encoding: ObjectEncoding,
  expected: ExpectedBodyType,
  validation: FieldValidationMode,
): DecodedRequestObject {
  const { value, doubles } = parseBody(body, encoding, expected, validation !== 'Ignore')
  checkKind(value, expected)
  const read = readFields(value, expected, validation, { doubles })
  if (typeof read === 'string') throw unreadable(expected, read)
  return read
}

/** Decodes an apply configuration, which may have no unknown field. Throws `ApiError`. */
export function readConfig(
  body: Buffer,
  expected: ExpectedBodyType,
  validation: FieldValidationMode,
): DecodedRequestObject {
  const { value, doubles } = parseBody(body, 'yaml', expected, validation !== 'Ignore')
  checkKind(value, expected)
  const undeclared: string[] = []
  const unknown = (path: string): unknown =>
    undeclared.push(`.${path}: field not declared in schema`)
  const read = readFields(value, expected, validation, { doubles, isPart: true, unknown })
  if (typeof read === 'string') throw untypedConfig(value, [read])
  if (undeclared.length > 0) throw untypedConfig(value, undeclared)
  return read
}

/** Canonicalizes the result of a patch. Returns the reason if it is not an object of its kind. */
export function readPatched(
  value: JsonObject,
  expected: ExpectedBodyType,
  validation: FieldValidationMode,
  known: JsonObject | undefined,
): DecodedRequestObject | string {
  const { kind = expected.kind } = value
  if (kind !== expected.kind) return `a ${expected.kind} cannot become a ${textOf(kind)}`
  return readFields(value, expected, validation, { known })
}

/**
 * Canonicalizes an object, with a warning for each unknown or duplicate field. Returns the reason
 * for a value of the wrong type and, under `Strict`, instead of warnings.
 */
function readFields(
  value: JsonObject,
  { apiVersion, kind, schema }: ExpectedBodyType,
  validation: FieldValidationMode,
  options: ObjectCanonicalizeOptions & { readonly doubles?: readonly string[] },
): DecodedRequestObject | string {
  const { doubles = [], isPart = false, known } = options
  const problems = doubles.map((path) => `duplicate field "${path}"`)
  const warn = (path: string): unknown => problems.push(`unknown field "${path}"`)
  const unknown = options.unknown ?? (validation === 'Ignore' ? undefined : warn)
  try {
    const isTyped = value['apiVersion'] === apiVersion && value['kind'] === kind
    const given = withResetSpelledOut(isTyped ? value : withFields(value, { apiVersion, kind }))
    const object = canonicalObject(schema, given, { unknown, isPart, known })
    if (validation !== 'Strict' || problems.length === 0) return { object, warnings: problems }
  } catch (error) {
    return errorText(error)
  }
  return `strict decoding error: ${problems.join(', ')}`
}

/** An empty `managedFields` resets them, as `[{}]` does, but the canonical form would omit it. */
function withResetSpelledOut(value: JsonObject): JsonObject {
  const { managedFields } = metadataOf(value)
  const isReset = Array.isArray(managedFields) && managedFields.length === 0
  return isReset ? withMetadata(value, { managedFields: [{}] }) : value
}

const PARSERS = { json: (body: Buffer) => parseJson(body.toString()), yaml: parseYaml }

function parseBody(
  body: Buffer,
  encoding: ObjectEncoding,
  expected: ExpectedBodyType,
  isStrict: boolean,
): { readonly value: JsonObject; readonly doubles: readonly string[] } {
  try {
    if (encoding === 'protobuf') {
      return { value: decodeObject(expected.schema, openEnvelope(body)), doubles: [] }
    }
    const parse = encoding === 'yaml' ? parseYamlStrictly : parseJsonStrictly
    const { value, doubles } = isStrict
      ? parse(body)
      : { value: PARSERS[encoding](body), doubles: [] }
    if (!isObject(value)) throw new MalformedObjectError('the request body is not an object')
    return { value, doubles }
  } catch (error) {
    throw unreadable(expected, error)
  }
}

function checkKind(value: JsonObject, expected: ExpectedBodyType): void {
  const { apiVersion = expected.apiVersion, kind = expected.kind } = value
  if (expected.anyVersion !== true && apiVersion !== expected.apiVersion) {
    const why = `does not match the expected API version (${expected.apiVersion})`
    throw new ApiError('BadRequest', `the API version in the data (${textOf(apiVersion)}) ${why}`)
  }
  if (kind === expected.kind) return
  const { group, version } = groupVersion(expected.apiVersion)
  if (expected.isCustom === true) {
    const problem = invalidValue('kind', kind, `must be ${expected.kind}`)
    throw invalid({ group, kind: textOf(kind) }, nameOf(value), [problem])
  }
  const message = `${textOf(kind)} in version "${version}" cannot be handled as a ${expected.kind}`
  throw new ApiError('BadRequest', message)
}

function unreadable({ apiVersion, kind }: ExpectedBodyType, problem: unknown): ApiError {
  const version = apiVersion.split('/').at(-1) ?? ''
  const what = `${kind} in version "${version}" cannot be handled as a ${kind}`
  const why = typeof problem === 'string' ? problem : errorText(problem)
  return new ApiError('BadRequest', `${what}: ${why}`)
}
