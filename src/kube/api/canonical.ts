import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { MalformedObjectError } from './malformed-object-error.ts'
import { SchemaFieldTraversal, type SchemaFieldTraversalStep } from './schema-field-traversal.ts'
import { jsonForms } from './scalars.ts'
import { entryOf, isObject, jsonTypeOf, setField, sortedKeys } from './json.ts'
import type { ApiFieldSchema, ScalarTypeName, ApiTypeSchema } from './schema.ts'
import { typeSchema } from './types.ts'
import { isWide } from './numbers/wide-integer.ts'

const SCHEMA = 'apiextensions.v1.JSONSchemaProps'
const SCHEMA_OR: ReadonlySet<ScalarTypeName> = new Set<ScalarTypeName>([
  'schemaOrArray',
  'schemaOrBool',
  'schemaOrStringArray',
])

const plans = new WeakMap<ApiTypeSchema, SchemaFieldTraversal<SchemaFieldTraversalStep>>()

export interface ObjectCanonicalizeOptions {
  /** Called with the path of each unknown field that is dropped. */
  readonly unknown?: ((path: string) => void) | undefined
  /** For apply configurations: neither adds zero values nor omits empty ones. */
  readonly isPart?: boolean
  /** A canonical version of the object. Parts that are shared with it are kept as they are. */
  readonly known?: JsonObject | undefined
}

/**
 * Converts an object to its stored form: fields in type order, values normalized, empty values
 * omitted where Kubernetes omits them, and unknown fields dropped. Equivalent objects then have the
 * same JSON, which is how a write that changes nothing is detected.
 *
 * Throws `MalformedObjectError`.
 */
export function canonicalObject(
  type: ApiTypeSchema,
  value: JsonValue,
  options: ObjectCanonicalizeOptions = {},
): JsonObject {
  return new KubeObjectCanonicalizer(options).object(type, value, options.known)
}

class KubeObjectCanonicalizer {
  readonly #unknown: ((path: string) => void) | undefined
  readonly #isPart: boolean
  /** The path of the current value. */
  readonly #path: (string | number)[] = []

  constructor({ unknown, isPart = false }: ObjectCanonicalizeOptions) {
    this.#unknown = unknown
    this.#isPart = isPart
  }

  object(type: ApiTypeSchema, given: JsonValue, canonical?: JsonValue): JsonObject {
    if (!isObject(given)) throw this.#mismatch(given, type.name)
    if (given === canonical) return given
    const before = isObject(canonical) ? canonical : undefined
    const out: { [name: string]: JsonValue } = {}
    let known = 0
    if (type.isKind) {
      for (const name of ['kind', 'apiVersion']) {
        const text = given[name]
        if (text === undefined) continue
        if (!type.byName.has(name)) known++
        if (typeof text === 'string' && text !== '') out[name] = text
      }
    }
    for (const { field, isAlways } of planOf(type).stepsFor(given)) {
      const inner = isAlways ? entryOf(given, field.name) : given[field.name]
      if (inner !== undefined) known++
      const old = before?.[field.name]
      const kept = inner !== undefined && inner === old ? inner : this.#field(field, inner, old)
      if (kept !== undefined) out[field.name] = kept
    }
    if (Object.keys(given).length === known) return out
    if (type.keepsUnknown) return withUnknown(type, given, out)
    if (this.#unknown !== undefined) this.#reportUnknown(type, given)
    return out
  }

  #reportUnknown(type: ApiTypeSchema, given: JsonObject): void {
    for (const name of Object.keys(given)) {
      const isMeta = type.isKind && (name === 'kind' || name === 'apiVersion')
      if (!isMeta && !type.byName.has(name)) this.#unknown?.(pathText([...this.#path, name]))
    }
  }

  #field(
    field: ApiFieldSchema,
    value: JsonValue | undefined,
    canonical: JsonValue | undefined,
  ): JsonValue | undefined {
    if (value === null && (field.keepsNull || this.#isApplied(field))) return null
    if (value === undefined || value === null) {
      return field.isKept && !this.#isPart ? this.#zero(field) : undefined
    }
    this.#path.push(field.name)
    const read = this.#shaped(field, value, canonical)
    this.#path.pop()
    if (field.isKept || field.isPointer || this.#isPart) return read
    return isEmpty(read) ? undefined : read
  }

  #isApplied({ isNullApplied }: ApiFieldSchema): boolean {
    return this.#isPart && isNullApplied === true
  }

  #zero(field: ApiFieldSchema): JsonValue {
    if (field.isPointer || field.shape !== 'single') return null
    if (field.object !== undefined) return this.object(field.object(), {})
    return field.scalar === undefined ? null : jsonForms[field.scalar].zero
  }

  #shaped(field: ApiFieldSchema, value: JsonValue, canonical?: JsonValue): JsonValue {
    switch (field.shape) {
      case 'single':
        return this.#value(field, value, canonical)
      case 'list':
        return this.#list(field, value, canonical)
      default:
        return this.#map(field, value)
    }
  }

  #list(field: ApiFieldSchema, value: JsonValue, canonical?: JsonValue): JsonValue {
    if (!Array.isArray(value)) throw this.#mismatch(value, `[]${goType(field)}`)
    const items: readonly JsonValue[] = value
    const before: readonly JsonValue[] = Array.isArray(canonical) ? canonical : []
    const read: JsonValue[] = []
    for (let at = 0; at < items.length; at++) {
      this.#path.push(at)
      read.push(this.#value(field, items[at] ?? null, before[at]))
      this.#path.pop()
    }
    return read
  }

  #map(field: ApiFieldSchema, value: JsonValue): JsonValue {
    if (!isObject(value)) throw this.#mismatch(value, `map[string]${goType(field)}`)
    const out: { [key: string]: JsonValue } = {}
    // Sorted by key, as Go writes maps.
    for (const key of sortedKeys(value)) {
      const item = value[key] ?? null
      if (item === null && field.nullItems === 'dropped' && !this.#isApplied(field)) continue
      this.#path.push(key)
      setField(out, key, field.shape === 'map' ? this.#value(field, item) : this.#list(field, item))
      this.#path.pop()
    }
    return out
  }

  #value(field: ApiFieldSchema, value: JsonValue, canonical?: JsonValue): JsonValue {
    const { scalar, object, nested } = field
    if (value === null && field.nullItems !== undefined) {
      const { itemDefault = null } = field
      return itemDefault === null ? null : this.#value(field, itemDefault as JsonValue)
    }
    if (nested !== undefined) return this.#shaped(nested, value)
    if (object !== undefined) return this.object(object(), value ?? {}, canonical)
    if (scalar !== undefined && SCHEMA_OR.has(scalar)) return this.#schemaOr(value)
    const form = jsonForms[scalar ?? 'json']
    const read = value === null ? form.zero : form.read(value)
    if (read !== undefined) return read
    if (typeof value !== 'string' || form.unreadable === undefined) {
      throw this.#mismatch(value, form.goType)
    }
    throw new MalformedObjectError(form.unreadable(value))
  }

  /** A CRD schema field that holds a schema, a list, or a boolean. */
  #schemaOr(value: JsonValue): JsonValue {
    if (Array.isArray(value)) return value.map((one: JsonValue) => this.#schemaOr(one))
    return isObject(value) ? this.object(typeSchema(SCHEMA), value) : value
  }

  #mismatch(value: JsonValue, type: string): MalformedObjectError {
    const what = jsonTypeOf(value)
    const named = what === 'boolean' ? 'bool' : what
    return new MalformedObjectError(
      `json: cannot unmarshal ${named} into Go struct field ${pathText(this.#path)} of type ${type}`,
    )
  }
}

function withUnknown(type: ApiTypeSchema, given: JsonObject, known: JsonObject): JsonObject {
  const kept = Object.entries(given).filter(([name]) => name in known || !type.byName.has(name))
  return { ...Object.fromEntries(kept), ...known }
}

function planOf(type: ApiTypeSchema): SchemaFieldTraversal<SchemaFieldTraversalStep> {
  let plan = plans.get(type)
  if (plan === undefined) {
    plan = new SchemaFieldTraversal(
      [...type.byName.values()].map((field) => ({ field, isAlways: field.isKept })),
    )
    plans.set(type, plan)
  }
  return plan
}

function goType({ scalar, object }: ApiFieldSchema): string {
  if (object !== undefined) return object().name.split('.').slice(-2).join('.')
  return jsonForms[scalar ?? 'json'].goType
}

function isEmpty(value: JsonValue): boolean {
  if (typeof value !== 'object') return value === '' || value === 0 || value === false
  if (value === null || isWide(value)) return value === null
  return Array.isArray(value) ? value.length === 0 : Object.keys(value).length === 0
}

/** Formats a field path as Kubernetes does: `spec.containers[0].name`. */
export function pathText(path: readonly (string | number)[]): string {
  let text = ''
  for (const step of path) {
    if (typeof step === 'number') text += `[${step}]`
    else text += text === '' ? step : `.${step}`
  }
  return text
}
