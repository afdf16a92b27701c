import type { JsonObject } from '../../../proto/index.ts'
import { partOf } from '../../api/json.ts'
import { metadataOf, nameOf, uidOf, withMetadata } from '../../api/metadata.ts'

const OWNER = 'batch.kubernetes.io/controller-uid'

/** The labels by which a Job without `manualSelector` finds its pods. */
export function generatedLabels(job: JsonObject): JsonObject {
  return {
    [OWNER]: uidOf(job),
    'batch.kubernetes.io/job-name': nameOf(job),
    'controller-uid': uidOf(job),
    'job-name': nameOf(job),
  }
}

/** Generates a Job's selector and pod labels from its UID, unless `manualSelector` is set. */
export function withOwnSelector(job: JsonObject): JsonObject {
  const spec = partOf(job, 'spec')
  if (spec['manualSelector'] === true) return job
  const template = partOf(spec, 'template')
  const labels = { ...generatedLabels(job), ...partOf(metadataOf(template), 'labels') }
  const selector = partOf(spec, 'selector')
  const matchLabels = { [OWNER]: uidOf(job), ...partOf(selector, 'matchLabels') }
  return {
    ...job,
    spec: {
      ...spec,
      selector: { ...selector, matchLabels },
      template: withMetadata(template, { labels }),
    },
  }
}

/** A Job that took its labels from its template gets the generated ones too. */
export function withInheritedLabels(job: JsonObject): JsonObject {
  const own = metadataOf(job)
  if (!('labels' in own) || partOf(job, 'spec')['manualSelector'] === true) return job
  return withMetadata(job, { labels: { ...generatedLabels(job), ...partOf(own, 'labels') } })
}
