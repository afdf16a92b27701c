import { isSecret } from '../../../kube/api/history/hide-values.ts'
import { isObject, withFields } from '../../../kube/api/json.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { encodeText } from '../store/bytes.ts'

/** A value of a Secret as text; undefined if it is binary. */
export function decodeValue(base64: string): string | undefined {
  try {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/**
 * A Secret with its `stringData` in `data`, where the API would put it. The API never returns
 * `stringData`, so a write to it would show no conflict with another client's change of the key.
 */
export function withoutStringData(object: JsonObject): JsonObject {
  const { stringData, data = null } = object
  // The API names what is malformed.
  if (!isSecret(object) || !isObject(stringData) || !(data === null || isObject(data)))
    return object
  const entries = Object.entries(stringData)
  if (entries.some(([, text]) => typeof text !== 'string')) return object
  const encoded = entries.map(([key, text]) => [key, btoa(encodeText(text as string))] as const)
  return withFields(object, {
    stringData: undefined,
    data: { ...data, ...Object.fromEntries(encoded) },
  })
}
