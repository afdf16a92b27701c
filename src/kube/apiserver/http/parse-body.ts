import { readYamlDocument, YamlError } from '../../../base/yaml/index.ts'
import type { JsonValue } from '../../../proto/index.ts'
import { pathText } from '../../api/canonical.ts'
import { MalformedObjectError } from '../../api/malformed-object-error.ts'
import { parseJson } from '../../api/nesting.ts'
import { duplicateKeys } from './duplicate-keys.ts'
import { fromBigints } from '../../api/numbers/exact-json.ts'

/** A body's value, and the paths of its duplicate fields. */
export interface ParsedRequestBody {
  readonly value: JsonValue
  readonly doubles: readonly string[]
}

/** Reads JSON and reports duplicate fields, of which `JSON.parse` silently keeps the last. */
export function parseJsonStrictly(body: string | Buffer): ParsedRequestBody {
  const text = body.toString()
  const value = parseJson(text)
  return { value, doubles: duplicateKeys(text, value) }
}

/** Reads YAML as kube-apiserver does. Throws `MalformedObjectError`. */
export function parseYaml(body: string | Buffer): JsonValue {
  return parseYamlStrictly(body).value
}

/** Like `parseYaml`, and also reports duplicate fields. */
export function parseYamlStrictly(body: string | Buffer): ParsedRequestBody {
  return parsedJson(body.toString()) ?? parsedYaml(body)
}

/** Most clients send JSON as their YAML, and the JSON parser is many times faster. */
function parsedJson(text: string): ParsedRequestBody | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    return parseJsonStrictly(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

function parsedYaml(body: string | Buffer): ParsedRequestBody {
  try {
    const { value, duplicates } = readYamlDocument(body, { exactIntegers: true })
    return { value: fromBigints(value), doubles: duplicates.map(pathText) }
  } catch (error) {
    throw error instanceof YamlError ? new MalformedObjectError(error.message) : error
  }
}
