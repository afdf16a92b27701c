/** A JSON value. It holds a bigint only with the option `exactIntegers`. */
export type YamlValue =
  null | boolean | number | bigint | string | YamlValue[] | { [key: string]: YamlValue }

/** The keys and list positions that lead to a value. */
export type YamlPath = readonly (string | number)[]

/** A document's value, and the paths of keys that occur more than once in their mapping. */
export interface YamlDocument {
  readonly value: YamlValue
  readonly duplicates: readonly YamlPath[]
}

export interface YamlOptions {
  /** Return integers beyond 2^53 as bigint instead of rounding them. */
  readonly exactIntegers?: boolean
}

/** The input is not valid YAML, or has no JSON form. The message names the line and the cause. */
export class YamlError extends Error {
  override readonly name = 'YamlError'
}

/** Builds the error for a fault at `offset` of the text. */
export function errorAt(text: string, offset: number, cause: string): YamlError {
  const lines = text.slice(0, offset).split('\n')
  const column = (lines.at(-1) ?? '').length + 1
  return new YamlError(`yaml: line ${lines.length}, column ${column}: ${cause}`)
}

/** The deepest nesting accepted. Code that walks a value recurses, and must not fill the stack. */
export const NESTING_MAX = 200
