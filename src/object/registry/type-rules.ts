import type { JsonObject } from '../../proto/index.ts'
import { definitionProblems } from '../custom/definition-rules.ts'
import { accessRules } from './access-rules.ts'
import { apiServiceRules } from './api-service-rules.ts'
import { certificateRules } from './certificate-rules.ts'
import { containerRules } from './container-rules.ts'
import { downwardRules } from './downward-rules.ts'
import { eventRules } from './event-rules.ts'
import { jobRules } from './job-rules.ts'
import { labelRules } from './label-rules.ts'
import { limitRules } from './limit-rules.ts'
import { networkRules } from './network-rules.ts'
import { nodeRules } from './node-rules.ts'
import { podRules } from './pod-rules.ts'
import type { Problem } from './problem.ts'
import { quotaRules } from './quota-rules.ts'
import { scalerRules } from './scaler-rules.ts'
import { volumeRules } from './volume-rules.ts'
import { webhookRules } from './webhook-rules.ts'
import { workloadRules } from './workload-rules.ts'

/** What is wrong between the fields of an object, which stands at the path `at`. */
export type TypeRule = (object: JsonObject, at: string) => readonly Problem[]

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
