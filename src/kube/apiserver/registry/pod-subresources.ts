import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { objectsOf, partOf, withFields } from '../../api/json.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'

/** The live pod with the ephemeral containers of `next`. */
export function withEphemeralContainers(live: JsonObject, next: JsonObject): JsonObject {
  const { ephemeralContainers } = partOf(next, 'spec')
  return withSpecFields(live, next, { ephemeralContainers })
}

/** The live pod with the resources and resize policies of `next`. */
export function withResizedContainers(live: JsonObject, next: JsonObject): JsonObject {
  const wanted = partOf(next, 'spec')
  const resized = (list: string): readonly JsonObject[] | undefined => {
    if (wanted[list] === undefined) return undefined
    const known = objectsOf(partOf(live, 'spec')[list])
    // A container that was added, removed or moved stays so, and validation refuses it.
    return objectsOf(wanted[list]).map((container) => {
      const { name, resources, resizePolicy } = container
      const before = known.find((one) => one['name'] === name) ?? container
      return withFields(before, { resources, resizePolicy })
    })
  }
  return withSpecFields(live, next, {
    containers: resized('containers'),
    initContainers: resized('initContainers'),
    resources: wanted['resources'],
  })
}

function withSpecFields(
  live: JsonObject,
  next: JsonObject,
  changes: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  const pod = withMetadata(live, { managedFields: metadataOf(next)['managedFields'] })
  return { ...pod, spec: withFields(partOf(live, 'spec'), changes) }
}
