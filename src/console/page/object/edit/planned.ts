import { partOf, withFields } from '../../../../kube/api/json.ts'
import { nameOf, withMetadata } from '../../../../kube/api/metadata.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import type { ObjectWriteOutcome } from '../../../writes/index.ts'
import type { ApplyYamlStep } from './apply-steps.ts'

/** What a plan gets for a changed object: all of it, with the fields of its other managers. */
export function wholeManifest({ after }: ObjectWriteOutcome): JsonObject {
  const { name, namespace, labels, annotations } = partOf(after, 'metadata')
  const metadata = withFields({}, { name, namespace, labels, annotations })
  return withFields(after, { metadata, status: undefined })
}

/** What a plan gets for a step. The name of the dry run stands in for one that is generated. */
export function plannedManifest(step: ApplyYamlStep): JsonObject {
  const { body } = step.manifest
  if (!('outcome' in step)) return body
  const { outcome } = step
  return outcome.before
    ? wholeManifest(outcome)
    : withMetadata(body, { name: nameOf(outcome.after) })
}
