import type { JsonObject } from '../../../proto/index.ts'
import { forbidden, type Problem } from '../validation/problem.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { withDefaults } from '../../api/defaults.ts'
import { isObject, partOf } from '../../api/json.ts'
import type { PlacedSchema } from './new-schemas.ts'
import { structuralType } from './structural-schema.ts'
import { customProblems } from './validate-custom.ts'

/**
 * Validates the defaults of a CRD whose schemas are valid. All defaults are checked as one object
 * with a field for each, named by its path, so there is one schema to compile and one cost budget.
 */
export function defaultProblems(schemas: readonly PlacedSchema[]): readonly Problem[] {
  const places = schemas.flatMap(([at, schema]) => [...withDefault(schema, at)])
  if (places.length === 0) return []
  const openApi = { type: 'object', properties: Object.fromEntries(places) }
  const type = structuralType('defaults', openApi)
  const defaults = withDefaults(type, {})
  // A message names the faulty value by its path within the default.
  const found = customProblems({ openApi }, defaults, undefined).map((problem) => {
    return {
      ...problem,
      message: problem.message.replace(/spec\.\S+?\.default\.?(?=\S* in body)/, ''),
    }
  })
  const unknown = (at: string): unknown => found.push(forbidden(at, 'must not have unknown fields'))
  if (found.length === 0) canonicalObject(type, defaults, { unknown })
  return found
}

/** Yields the schemas that have a default, by path. Like Kubernetes, it skips map values. */
function* withDefault(schema: JsonObject, at: string): Generator<readonly [string, JsonObject]> {
  const { default: value = null, items } = schema
  if (value !== null) yield [`${at}.default`, schema]
  if (isObject(items)) yield* withDefault(items, `${at}.items`)
  for (const [name, inner] of Object.entries(partOf(schema, 'properties'))) {
    const isMetadata = name === 'metadata' && schema['x-kubernetes-embedded-resource'] === true
    if (isObject(inner) && !isMetadata) yield* withDefault(inner, `${at}.properties[${name}]`)
  }
}
