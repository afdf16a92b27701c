// The schemas of custom resources in OpenAPI documents.
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, partOf, textIn, textsOf, withFields } from '../../api/json.ts'
import { referenceTo, type OpenApiVersion } from '../../api/open-api-schemas.ts'
import type { CustomKind } from '../crd/custom-kinds.ts'

const TEXT = { type: 'string' } as const
const KEEPS_UNKNOWN = 'x-kubernetes-preserve-unknown-fields'
const NOT_IN_SWAGGER = ['allOf', 'anyOf', 'oneOf', 'not', 'nullable', 'default']

/** The name of a custom kind's schema, which starts with its group backwards. */
export function definedName({ group, version }: CustomKind, kind: string): string {
  return [...group.split('.').toReversed(), version, kind].join('.')
}

/** The schemas of a custom kind and of its list, by name. */
export function definedSchemas(
  custom: CustomKind,
  version: OpenApiVersion,
): readonly (readonly [name: string, schema: JsonObject])[] {
  const { group, kind, listKind, openApi, selectableFields = [] } = custom
  const marks = (name: string): JsonObject => ({
    'x-kubernetes-group-version-kind': [{ group, kind: name, version: custom.version }],
    ...(selectableFields.length > 0 && {
      'x-kubernetes-selectable-fields': selectableFields.map((fieldPath) => ({ fieldPath })),
    }),
  })
  // A client of Swagger refuses any field that is not listed, unless none is.
  const isOpen = version === 'v2' && custom.schema().keepsUnknown
  const own = isOpen ? {} : asResource(published(openApi, version), version)
  const home = version === 'v2' ? '#/definitions/' : '#/components/schemas/'
  const list = {
    description: `${listKind} is a list of ${kind}`,
    type: 'object',
    required: ['items'],
    properties: {
      apiVersion: TEXT,
      items: { type: 'array', items: { $ref: home + definedName(custom, kind) } },
      kind: TEXT,
      metadata: referenceTo('meta.v1.ListMeta', version),
    },
  }
  return [
    [definedName(custom, kind), { type: 'object', ...own, ...marks(kind) }],
    [definedName(custom, listKind), { ...list, ...marks(listKind) }],
  ]
}

function asResource(schema: JsonObject, version: OpenApiVersion): JsonObject {
  const metadata = referenceTo('meta.v1.ObjectMeta', version)
  const properties = { apiVersion: TEXT, kind: TEXT, ...partOf(schema, 'properties'), metadata }
  return withFields(schema, { properties })
}

function published(given: JsonObject, version: OpenApiVersion): JsonObject {
  const schema = version === 'v2' ? forSwagger(given) : given
  const inner = (part: JsonValue | undefined): JsonValue | undefined =>
    isObject(part) ? published(part, version) : part
  const { properties, items, additionalProperties } = schema
  const fields = Object.entries(isObject(properties) ? properties : {})
  const result = withFields(schema, {
    properties:
      properties && Object.fromEntries(fields.map(([name, one]) => [name, inner(one) ?? {}])),
    items: inner(items),
    additionalProperties: inner(additionalProperties),
  })
  const isOpen = version === 'v2' && schema[KEEPS_UNKNOWN] === true
  if (schema['x-kubernetes-embedded-resource'] !== true || isOpen) return result
  const required = [...new Set([...textsOf(schema['required']), 'kind', 'apiVersion'])]
  return withFields(asResource(result, version), { required })
}

/** Leaves out what Swagger cannot express, so that a client accepts all that the server does. */
function forSwagger(schema: JsonObject): JsonObject {
  const isNullable = (one: JsonObject): boolean => one['nullable'] === true
  const isLoose = isNullable(schema) || schema[KEEPS_UNKNOWN] === true
  const hasNoType =
    isNullable(schema) || (isLoose && /^(array|object)$/.test(textIn(schema, 'type')))
  const required = textsOf(schema['required']).filter(
    (name) => !isNullable(partOf(partOf(schema, 'properties'), name)),
  )
  const keepsRequired = required.length > 0 && !isNullable(partOf(schema, 'additionalProperties'))
  const dropped = [
    ...NOT_IN_SWAGGER,
    ...(isLoose ? ['properties', 'items'] : []),
    ...(hasNoType ? ['type'] : []),
  ]
  const kept = Object.entries(schema).filter(([word]) => !dropped.includes(word))
  return withFields(Object.fromEntries(kept), { required: keepsRequired ? required : undefined })
}
