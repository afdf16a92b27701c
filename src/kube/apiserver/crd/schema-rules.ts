import { errorText } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isObject, objectsOf, partOf, textIn } from '../../api/json.ts'
import { linearPattern } from '../cel/linear-pattern.ts'
import {
  forbidden,
  invalidValue,
  required,
  unsupported,
  type Problem,
} from '../validation/problem.ts'
import { mustBe, topologyProblems } from './list-rules.ts'

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const UNSUPPORTED = ['$ref', 'definitions', 'dependencies', 'id', 'patternProperties']
const EMBEDDED = 'x-kubernetes-embedded-resource'
const INT_OR_STRING = 'x-kubernetes-int-or-string'

/** The keywords that `allOf`, `anyOf`, `oneOf` and `not` may not hold, with their unset value. */
const STRUCTURAL = {
  type: 'empty',
  title: 'empty',
  description: 'empty',
  default: 'undefined',
  additionalProperties: 'undefined',
  nullable: 'false',
}

/** A schema within another, with its path and what it describes. */
type Part = readonly [at: string, schema: JsonObject, what: string]

/**
 * Validates the schema of a CRD's version. As in Kubernetes, whether it is structural is checked
 * only if all of its keywords are supported.
 */
export function schemaProblems(root: JsonObject, at: string): readonly Problem[] {
  const all = [...partsOf([at, root, ''])]
  const found = all.flatMap(([place, schema]) => keywordProblems(schema, place))
  if (all.some(([, schema]) => UNSUPPORTED.some((word) => word in schema))) return found
  return [...found, ...metadataProblems(root, at), ...all.flatMap(structureProblems)]
}

/** Yields a schema and those of all its fields and items. */
export function* partsOf(part: Part): Generator<Part> {
  yield part
  const [at, { properties, additionalProperties: values, items }] = part
  for (const [name, field] of Object.entries(isObject(properties) ? properties : {})) {
    if (isObject(field)) yield* partsOf([`${at}.properties[${name}]`, field, 'object fields'])
  }
  if (isObject(values)) yield* partsOf([`${at}.additionalProperties`, values, 'object fields'])
  if (isObject(items)) yield* partsOf([`${at}.items`, items, 'array items'])
}

/** Refuses schema keywords that are unsupported or too slow to check. */
function keywordProblems(schema: JsonObject, at: string): readonly Problem[] {
  const type = textIn(schema, 'type')
  const slow = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic'
  const hasFields = Object.keys(partOf(schema, 'properties')).length > 0
  const isMixed = hasFields && (schema['additionalProperties'] ?? true) !== true
  const mixed = 'additionalProperties and properties are mutual exclusive'
  return [
    ...(type === '' || TYPES.includes(type) ? [] : [unsupported(`${at}.type`, type, TYPES)]),
    ...(schema['uniqueItems'] === true ? [forbidden(`${at}.uniqueItems`, slow)] : []),
    ...(isMixed ? [forbidden(`${at}.additionalProperties`, mixed)] : []),
    ...UNSUPPORTED.filter((word) => word in schema).map((word) => {
      return forbidden(`${at}.${word}`, `${word} is not supported`)
    }),
    ...topologyProblems(schema, at),
  ]
}

function structureProblems([at, schema, what]: Part): readonly Problem[] {
  const lacksItems = schema['type'] === 'array' && !isObject(schema['items'])
  return [
    ...typeProblems(schema, at, what),
    ...(lacksItems ? [required(`${at}.items`, 'must be specified')] : []),
    ...patternProblems(schema, at),
    ...junctorProblems(schema, at),
  ]
}

function typeProblems(schema: JsonObject, at: string, what: string): readonly Problem[] {
  if (schema[EMBEDDED] === true)
    return mustBe(schema, 'type', 'object', at, `if ${EMBEDDED} is true`)
  const isRoot = what === ''
  if (textIn(schema, 'type') !== '')
    return isRoot ? mustBe(schema, 'type', 'object', at, 'at the root') : []
  if (schema[INT_OR_STRING] === true || schema['x-kubernetes-preserve-unknown-fields'] === true)
    return []
  return [
    required(`${at}.type`, `must not be empty ${isRoot ? 'at the root' : `for specified ${what}`}`),
  ]
}

/** The alternatives of a schema may restrict values, but not describe their structure. */
function junctorProblems(schema: JsonObject, at: string): readonly Problem[] {
  // An int-or-string may spell out its two types, directly or within `allOf`.
  const isEither =
    objectsOf(schema['anyOf'])
      .map((one) => textIn(one, 'type'))
      .join() === 'integer,string'
  const lists = ['allOf', 'oneOf', ...(isEither ? [] : ['anyOf'])]
  const branches = lists.flatMap((word) =>
    objectsOf(schema[word]).map((branch, index): Part => [`${at}.${word}[${index}]`, branch, '']),
  )
  if (isObject(schema['not'])) branches.push([`${at}.not`, schema['not'], ''])
  return branches
    .flatMap((branch) => [...partsOf(branch)])
    .flatMap(([place, part]) => [
      ...Object.entries(STRUCTURAL)
        .filter(([word]) => word in part)
        .map(([word, unset]) => forbidden(`${place}.${word}`, `must be ${unset} to be structural`)),
      ...junctorProblems(part, place),
    ])
}

function metadataProblems(root: JsonObject, at: string): readonly Problem[] {
  const metadata = partOf(partOf(root, 'properties'), 'metadata')
  const fields = Object.keys(partOf(metadata, 'properties'))
  if (fields.every((name) => name === 'name' || name === 'generateName')) return []
  const why =
    'must not specify anything other than name and generateName, ' +
    'but metadata is implicitly specified'
  return [forbidden(`${at}.properties[metadata]`, why)]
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
