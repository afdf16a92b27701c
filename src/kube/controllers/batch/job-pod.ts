import type { Job } from '../../api/generated/batch.ts'
import type { Container, Pod } from '../../api/generated/core.ts'
import type { Draft } from '../../api/objects/resource.ts'
import { podFromTemplate } from '../claim.ts'
import { rulingOn } from './failure-policy.ts'
import { TRACKING_FINALIZER } from './tracking.ts'

const INDEX = 'batch.kubernetes.io/job-completion-index'
const FAILURES = 'batch.kubernetes.io/job-index-failure-count'
const IGNORED_FAILURES = 'batch.kubernetes.io/job-index-ignored-failure-count'
const INDEX_VARIABLE = {
  name: 'JOB_COMPLETION_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${INDEX}']` } },
}
/** The API server cuts a longer `generateName`, and would cut the index off. */
const PREFIX_MAX = 58

/** A new pod of a Job without indexes. */
export function newPod(job: Job): Draft<Pod> {
  const { metadata, spec } = podFromTemplate(job.spec.template, job)
  const finalizers = [...new Set([...(metadata?.finalizers ?? []), TRACKING_FINALIZER])]
  return { metadata: { ...metadata, finalizers }, spec }
}

/** A new pod for an index. It inherits the failure counts of the pod that it replaces. */
export function newIndexedPod(job: Job, index: number, replaced: Pod | undefined): Draft<Pod> {
  const { metadata } = newPod(job)
  const { spec } = job.spec.template
  const suffix = `-${index}-`
  const counts = job.spec.backoffLimitPerIndex === undefined ? {} : failureCounts(job, replaced)
  return {
    metadata: {
      ...metadata,
      generateName: job.metadata.name.slice(0, PREFIX_MAX - suffix.length) + suffix,
      labels: { ...metadata?.labels, [INDEX]: `${index}` },
      annotations: { ...metadata?.annotations, [INDEX]: `${index}`, ...counts },
    },
    spec: {
      ...spec,
      hostname: `${job.metadata.name}-${index}`,
      initContainers: spec.initContainers?.map(withIndexVariable),
      containers: spec.containers.map(withIndexVariable),
    },
  }
}

/** The pod's completion index, if it has one that the Job needs. */
export function indexOf({ spec }: Job, pod: Pod): number | undefined {
  const index = numberIn(pod, INDEX)
  return index !== undefined && index < (spec.completions ?? 0) ? index : undefined
}

/** How many pods of the same index failed before this one. */
export function earlierFailures(pod: Pod | undefined): { counted: number; ignored: number } {
  return { counted: numberIn(pod, FAILURES) ?? 0, ignored: numberIn(pod, IGNORED_FAILURES) ?? 0 }
}

function failureCounts(job: Job, replaced: Pod | undefined): Record<string, string> {
  const counts = earlierFailures(replaced)
  if (replaced !== undefined) {
    counts[rulingOn(job, replaced).action === 'Ignore' ? 'ignored' : 'counted']++
  }
  const ignored = counts.ignored > 0 ? { [IGNORED_FAILURES]: `${counts.ignored}` } : {}
  return { [FAILURES]: `${counts.counted}`, ...ignored }
}

function withIndexVariable(container: Container): Draft<Container> {
  const { env = [] } = container
  if (env.some(({ name }) => name === INDEX_VARIABLE.name)) return container
  return { ...container, env: [...env, INDEX_VARIABLE] }
}

function numberIn(pod: Pod | undefined, annotation: string): number | undefined {
  const text = pod?.metadata.annotations?.[annotation]
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined
}
