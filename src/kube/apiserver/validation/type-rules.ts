import { definitionProblems } from '../crd/definition-rules.ts'
import { accessRules } from './kinds/rbac.ts'
import { apiServiceRules } from './kinds/api-services.ts'
import { certificateRules } from './kinds/certificates.ts'
import { containerRules } from './kinds/containers.ts'
import { downwardRules } from './kinds/downward-api.ts'
import { eventRules } from './kinds/events.ts'
import { jobRules } from './kinds/jobs.ts'
import { labelRules } from './label-rules.ts'
import { limitRules } from './kinds/limit-ranges.ts'
import { networkRules } from './kinds/networking.ts'
import { nodeRules } from './kinds/nodes.ts'
import { podRules } from './kinds/pods.ts'
import type { TypeRule } from './problem.ts'
import { quotaRules } from './kinds/quotas.ts'
import { scalerRules } from './kinds/autoscaling.ts'
import { volumeRules } from './kinds/volumes.ts'
import { webhookRules } from './kinds/webhooks.ts'
import { workloadRules } from './kinds/workloads.ts'

/** By `package.Type`. */
export const typeRules: Readonly<Record<string, TypeRule>> = {
  ...accessRules,
  ...apiServiceRules,
  ...certificateRules,
  ...containerRules,
  ...downwardRules,
  ...eventRules,
  ...jobRules,
  ...labelRules,
  ...limitRules,
  ...networkRules,
  ...nodeRules,
  ...podRules,
  ...quotaRules,
  ...scalerRules,
  ...volumeRules,
  ...webhookRules,
  ...workloadRules,
  'apiextensions.CustomResourceDefinition': definitionProblems,
}
