import { errorText } from '../../../base/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { metadataOf } from '../../api/metadata.ts'
import {
  forbidden,
  invalidValue,
  required,
  unsupported,
  type Problem,
} from '../validation/problem.ts'
import { isObject, objectsOf, partOf, textIn } from '../../api/json.ts'
import { conversionProblems } from './conversion-rules.ts'
import { linearPattern } from '../cel/linear-pattern.ts'

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const UNSUPPORTED = ['$ref', 'definitions', 'dependencies', 'id', 'patternProperties']

/** Validates a CustomResourceDefinition, including its schemas. */
export function definitionProblems(definition: JsonObject): readonly Problem[] {
  const spec = partOf(definition, 'spec')
  const versions = objectsOf(spec['versions'])
  const name = textIn(metadataOf(definition), 'name')
  const wanted = `${textIn(partOf(spec, 'names'), 'plural')}.${textIn(spec, 'group')}`
  const stored = versions.filter(({ storage }) => storage === true)
  const oneStored = 'must have exactly one version marked as storage version'
  return [
    ...(name === wanted
      ? []
      : [invalidValue('metadata.name', name, 'must be spec.names.plural+"."+spec.group')]),
    ...(stored.length === 1 ? [] : [invalidValue('spec.versions', spec['versions'], oneStored)]),
    ...storedProblems(definition, versions),
    ...conversionProblems(partOf(spec, 'conversion'), 'spec.conversion'),
    ...versions.flatMap((version, at) => versionProblems(version, `spec.versions[${at}]`)),
  ]
}

/** A version listed in `status.storedVersions` cannot be removed. */
function storedProblems(
  definition: JsonObject,
  versions: readonly JsonObject[],
): readonly Problem[] {
  const { storedVersions } = partOf(definition, 'status')
  const stored: readonly JsonValue[] = Array.isArray(storedVersions) ? storedVersions : []
  return stored.flatMap((version, at) => {
    if (versions.some(({ name }) => name === version)) return []
    return [invalidValue(`status.storedVersions[${at}]`, version, 'must appear in spec.versions')]
  })
}

function versionProblems(version: JsonObject, at: string): readonly Problem[] {
  const place = `${at}.schema.openAPIV3Schema`
  const schema = partOf(version, 'schema')['openAPIV3Schema']
  if (!isObject(schema)) return [required(place, 'schemas are required')]
  if (schema['type'] === 'object') return schemaProblems(schema, place)
  return [invalidValue(`${place}.type`, schema['type'] ?? '', 'must be object at the root')]
}

function schemaProblems(schema: JsonObject, at: string): readonly Problem[] {
  const { properties, additionalProperties: values, items, type } = schema
  const found: Problem[] = []
  if (isObject(properties) && Object.keys(properties).length > 0 && isObject(values)) {
    const why = 'additionalProperties and properties are mutual exclusive'
    found.push(forbidden(`${at}.additionalProperties`, why))
  }
  if (type === 'array' && !isObject(items)) found.push(required(`${at}.items`, 'must be specified'))
  const keys = schema['x-kubernetes-list-map-keys']
  if (schema['x-kubernetes-list-type'] === 'map' && !Array.isArray(keys)) {
    const why = 'must not be empty if x-kubernetes-list-type is map'
    found.push(required(`${at}.x-kubernetes-list-map-keys`, why))
  }
  const inner: [string, JsonValue, string][] = [
    ...Object.entries(isObject(properties) ? properties : {}).map(
      ([name, one]): [string, JsonValue, string] => [`properties[${name}]`, one, 'object fields'],
    ),
    ...(isObject(values)
      ? [['additionalProperties', values, 'object fields'] as [string, JsonValue, string]]
      : []),
    ...(isObject(items) ? [['items', items, 'array items'] as [string, JsonValue, string]] : []),
  ]
  return [
    ...found,
    ...keywordProblems(schema, at),
    ...patternProblems(schema, at),
    ...inner.flatMap(([step, one, what]) => partProblems(one, `${at}.${step}`, what)),
  ]
}

function partProblems(schema: JsonValue, at: string, what: string): readonly Problem[] {
  if (!isObject(schema)) return []
  const isTyped =
    textIn(schema, 'type') !== '' ||
    schema['x-kubernetes-int-or-string'] === true ||
    schema['x-kubernetes-preserve-unknown-fields'] === true
  const why = `must not be empty for specified ${what}`
  return [...(isTyped ? [] : [required(`${at}.type`, why)]), ...schemaProblems(schema, at)]
}

/** Refuses schema keywords that are unsupported or too slow to check. */
function keywordProblems(schema: JsonObject, at: string): readonly Problem[] {
  const type = textIn(schema, 'type')
  const slow = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic'
  return [
    ...(type === '' || TYPES.includes(type) ? [] : [unsupported(`${at}.type`, type, TYPES)]),
    ...(schema['uniqueItems'] === true ? [forbidden(`${at}.uniqueItems`, slow)] : []),
    ...UNSUPPORTED.filter((word) => word in schema).map((word) => {
      return forbidden(`${at}.${word}`, `${word} is not supported`)
    }),
  ]
}

function patternProblems(schema: JsonObject, at: string): readonly Problem[] {
  const pattern = textIn(schema, 'pattern')
  try {
    linearPattern(pattern)
    return []
  } catch (error) {
    const why = `must be a valid regular expression, but isn't: ${errorText(error)}`
    return [invalidValue(`${at}.pattern`, pattern, why)]
  }
}
