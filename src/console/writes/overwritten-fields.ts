import { entryOf, isObject, isSameJson } from '../../kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../proto/index.ts'

type EditedFieldValue = JsonValue | undefined

/** The server writes these and ignores or checks what a client sends. */
const SERVER_FIELDS = new Set(['status', 'metadata.resourceVersion', 'metadata.generation'])

/**
 * The fields in which a patch would undo what others have written between `base` and `latest`.
 * A change of the status, or of any other field that the patch does not name, is not among them.
 */
export function overwrittenFields(
  patch: JsonObject,
  base: EditedFieldValue,
  latest: EditedFieldValue,
  parent = '',
): readonly string[] {
  return Object.entries(patch).flatMap(([name, wanted]) => {
    const path = parent + name
    const old = isObject(base) ? entryOf(base, name) : undefined
    const now = isObject(latest) ? entryOf(latest, name) : undefined
    if (SERVER_FIELDS.has(path) || isSameJson(old, now)) return []
    if (isObject(wanted) && isObject(now)) return overwrittenFields(wanted, old, now, `${path}.`)
    return isSameJson(wanted, now ?? null) ? [] : [path]
  })
}

/** The part of `base` that {@link overwrittenFields} needs to judge this patch. */
export function fieldsUnder(patch: JsonObject, base: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(patch).flatMap(([name, wanted]) => {
      const old = entryOf(base, name)
      if (old === undefined) return []
      return [[name, isObject(wanted) && isObject(old) ? fieldsUnder(wanted, old) : old]]
    }),
  )
}
