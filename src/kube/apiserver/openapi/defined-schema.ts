import type { JsonObject } from '../../../proto/index.ts'
import { partOf } from '../../api/json.ts'
import { groupVersion, type Kind } from '../../api/kinds.ts'
import { referenceTo } from '../../api/open-api-schemas.ts'

const TEXT = { type: 'string' } as const

/**
 * A CRD's own schema for OpenAPI 3, as `kubectl explain` shows it. Swagger cannot express much of
 * it, so the v2 document lists only the field names.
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
