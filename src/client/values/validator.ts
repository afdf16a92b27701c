import { wrongType } from '../checks.ts'

/**
 * Checks parsed JSON. It is a schema of a library that implements Standard Schema, such as Zod,
 * Valibot or ArkType, or a function that returns the checked value and otherwise throws.
 */
export type Validator<Value> = StandardSchema<Value> | ((json: unknown) => Value)

/** The part of Standard Schema, version 1, that the client uses. */
export interface StandardSchema<Value> {
  readonly '~standard': {
    readonly validate: (json: unknown) => SchemaResult<Value> | Promise<SchemaResult<Value>>
  }
}

type SchemaResult<Value> =
  | { readonly value: Value; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** An error names at most this many of a schema's issues. */
const ISSUES_MAX = 3

/** Throws TypeError for anything that is not a validator. */
export function checkValidator<Value>(validator: Validator<Value>): void {
  if (typeof validator === 'function' || validator?.['~standard'] !== undefined) return
  throw wrongType('a validator', 'a function or a Standard Schema', validator)
}

/** Returns the checked value, or throws. */
export function validate<Value>(validator: Validator<Value>, json: unknown): Value {
  // ArkType's schemas are functions too, and return their errors.
  if ('~standard' in validator) {
    const result = synchronous(validator['~standard'].validate(json))
    if (result.issues === undefined) return result.value
    throw new TypeError(result.issues.slice(0, ISSUES_MAX).map(issueText).join('; '))
  }
  const value = synchronous(validator(json))
  // The answer of a type guard or an assertion would otherwise take the place of the value.
  if (value === undefined || (typeof value === 'boolean' && value !== json)) {
    throw new TypeError(
      `the validator returned ${String(value)}; it must return the value or throw`,
    )
  }
  return value
}

function synchronous<Result>(result: Result | Promise<Result>): Result {
  if (!(result instanceof Promise)) return result
  result.catch(() => undefined)
  throw new TypeError('the validator returned a promise; it must be synchronous')
}

function issueText({ message, path = [] }: SchemaIssue): string {
  const place = Array.from(path, (step) => String(typeof step === 'object' ? step.key : step))
  return place.length === 0 ? message : `${place.join('.')}: ${message}`
}
