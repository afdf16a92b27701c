import type { JsonObject } from '../../../proto/index.ts'
import { partOf } from '../../api/json.ts'
import { groupVersion, type Kind } from '../../api/kinds.ts'
import { referenceTo } from '../../api/open-api-schemas.ts'

const TEXT = { type: 'string' } as const

/**
 * The type that a definition has described, in its own words, as `kubectl explain` shows it.
 * Swagger has no words for much of that, and tells the names of its fields.
 */
export function definedSchema({ apiVersion, kind }: Kind, said: JsonObject): JsonObject {
  const metadata = referenceTo('meta.v1.ObjectMeta', 'v3')
  return {
    type: 'object',
    ...said,
    properties: { apiVersion: TEXT, kind: TEXT, ...partOf(said, 'properties'), metadata },
    'x-kubernetes-group-version-kind': [{ ...groupVersion(apiVersion), kind }],
  }
}
