import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject, type CanonicalOptions } from '../../api/canonical.ts'
import { MalformedObjectError } from '../../api/errors.ts'
import { parseJson } from '../../api/nesting.ts'
import { decodeObject, openEnvelope } from '../../api/protobuf/protobuf.ts'
import type { TypeSchema } from '../../api/schema.ts'
import { ApiError } from '../api-error.ts'
import type { Encoding } from '../http/negotiate.ts'
import { parseJsonStrictly, parseYaml, parseYamlStrictly } from '../http/parse-body.ts'
import { isObject, textOf } from '../../api/json.ts'

/** How unknown and duplicate fields are handled. */
export type FieldValidation = 'Ignore' | 'Warn' | 'Strict'

/** The type that a request body must have. */
export interface Expected {
  readonly apiVersion: string
  readonly kind: string
  readonly schema: TypeSchema
  /** Accepts any `apiVersion`, for types that every group serves. */
  readonly anyVersion?: boolean
}

/** A decoded request body and its warnings. */
export interface ReadObject {
  readonly object: JsonObject
  readonly warnings: readonly string[]
}

/**
 * Decodes a request body: an object or, with `isPart`, an apply configuration. Throws `ApiError`.
 */
export function readObject(
  body: Buffer,
  encoding: Encoding,
  expected: Expected,
  validation: FieldValidation,
  isPart = false,
): ReadObject {
  const { value, doubles } = parseBody(body, encoding, expected, validation !== 'Ignore')
  checkKind(value, expected)
  return checkFields(value, expected, validation, { isPart, doubles })
}

/**
 * Canonicalizes an object, with a warning for each unknown or duplicate field. Throws `ApiError`
 * for a value of the wrong type and, under `Strict`, instead of warning.
 */
export function checkFields(
  value: JsonObject,
  expected: Expected,
  validation: FieldValidation,
  {
    doubles = [],
    isPart = false,
    known,
  }: CanonicalOptions & { readonly doubles?: readonly string[] } = {},
): ReadObject {
  const { apiVersion, kind, schema } = expected
  const problems = doubles.map((path) => `duplicate field "${path}"`)
  const unknown =
    validation === 'Ignore'
      ? undefined
      : (path: string): unknown => problems.push(`unknown field "${path}"`)
  try {
    const object = canonicalObject(
      schema,
      { ...value, apiVersion, kind },
      { isPart, known, unknown },
    )
    if (validation !== 'Strict' || problems.length === 0) return { object, warnings: problems }
  } catch (error) {
    throw unreadable(expected, error)
  }
  throw unreadable(expected, `strict decoding error: ${problems.join(', ')}`)
}

const PARSERS = { json: (body: Buffer) => parseJson(body.toString()), yaml: parseYaml }

function parseBody(
  body: Buffer,
  encoding: Encoding,
  expected: Expected,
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

function checkKind(value: JsonObject, expected: Expected): void {
  const { apiVersion = expected.apiVersion, kind = expected.kind } = value
  const isVersion = expected.anyVersion === true || apiVersion === expected.apiVersion
  if (isVersion && kind === expected.kind) return
  const given = `${textOf(apiVersion)}, Kind=${textOf(kind)}`
  const wanted = `${expected.apiVersion}, Kind=${expected.kind}`
  throw new ApiError(
    'BadRequest',
    `the object provided is unrecognized (must be of type ${expected.kind}): ` +
      `got ${given}, where ${wanted} is expected`,
  )
}

function unreadable({ apiVersion, kind }: Expected, problem: unknown): ApiError {
  const version = apiVersion.split('/').at(-1) ?? ''
  const what = `${kind} in version "${version}" cannot be handled as a ${kind}`
  const why = typeof problem === 'string' ? problem : errorText(problem)
  return new ApiError('BadRequest', `${what}: ${why}`)
}
