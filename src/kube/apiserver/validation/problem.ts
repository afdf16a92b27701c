import type { JsonValue } from '../../../proto/index.ts'

/** What is wrong with one field, in the words that clients know. */
export interface Problem {
  readonly reason: string
  readonly message: string
  readonly field: string
}

export function required(field: string, why = ''): Problem {
  return problem('FieldValueRequired', field, 'Required value', why)
}

export function invalidValue(field: string, value: JsonValue | undefined, why: string): Problem {
  return problem('FieldValueInvalid', field, `Invalid value: ${JSON.stringify(value ?? null)}`, why)
}

/** The same if a rule has found a reason. */
export function invalidIf(
  field: string,
  value: JsonValue,
  why: string | undefined,
): readonly Problem[] {
  return why === undefined ? [] : [invalidValue(field, value, why)]
}

/** It is no value of its type. */
export function wrongType(field: string, type: string, why: string): Problem {
  return problem('FieldValueTypeInvalid', field, `Invalid value: "${type}"`, why)
}

/** The same of a part that is too large to be shown. */
export function invalid(field: string, why: string): Problem {
  return problem('FieldValueInvalid', field, 'Invalid value', why)
}

export function unsupported(field: string, value: string, known: readonly string[]): Problem {
  const values = known.map((one) => `"${one}"`).join(', ')
  const what = `Unsupported value: "${value}"`
  return problem('FieldValueNotSupported', field, what, `supported values: ${values}`)
}

export function forbidden(field: string, why: string): Problem {
  return problem('FieldValueForbidden', field, 'Forbidden', why)
}

export function duplicate(field: string, value: JsonValue, why = ''): Problem {
  return problem('FieldValueDuplicate', field, `Duplicate value: ${JSON.stringify(value)}`, why)
}

/** It names something that is not there. */
export function unknownName(field: string, value: string, why = ''): Problem {
  return problem('FieldValueNotFound', field, `Not found: "${value}"`, why)
}

export function tooLong(field: string, bytesMax: number): Problem {
  return problem('FieldValueTooLong', field, 'Too long', `may not be more than ${bytesMax} bytes`)
}

export function tooMany(field: string, count: number, countMax: number): Problem {
  const why = `must have at most ${countMax} items`
  return problem('FieldValueTooMany', field, `Too many: ${count}`, why)
}

function problem(reason: string, field: string, what: string, why = ''): Problem {
  return { reason, message: why === '' ? what : `${what}: ${why}`, field }
}
