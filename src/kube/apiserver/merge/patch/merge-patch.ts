import type { JsonValue } from '../../../../proto/index.ts'
import { entryOf, isObject, setField } from '../../../api/json.ts'

/** Applies a JSON merge patch (RFC 7386): null removes, objects merge, other values replace. */
export function mergePatch(target: JsonValue | undefined, patch: JsonValue): JsonValue {
  if (!isObject(patch)) return patch
  const merged: { [name: string]: JsonValue } = isObject(target) ? { ...target } : {}
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete merged[name]
    else setField(merged, name, mergePatch(entryOf(merged, name), value))
  }
  return merged
}
