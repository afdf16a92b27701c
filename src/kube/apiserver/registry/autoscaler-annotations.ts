import { CARRIED } from '../../api/autoscaling/versions.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { withFields } from '../../api/json.ts'
import { annotationsIn, withMetadata } from '../../api/metadata.ts'

/**
 * Takes the annotations that carry one part of an autoscaler of v1 from `kept`. A write may change
 * the spec or the status, never both.
 */
export function withCarried(
  part: 'spec' | 'status',
  next: JsonObject,
  kept: JsonObject,
): JsonObject {
  const entries = CARRIED[part].map((key) => [key, annotationsIn(kept)[key]] as const)
  return withMetadata(next, {
    annotations: withFields(annotationsIn(next), Object.fromEntries(entries)),
  })
}
