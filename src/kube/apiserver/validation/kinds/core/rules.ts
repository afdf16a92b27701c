import { autoscalerRules } from './autoscalers.ts'
import { configDataRules } from './config-data.ts'
import { eventRules } from './events.ts'
import { nodeRules } from './nodes.ts'
import type { TypeRule } from '../../problem.ts'

/** By `package.Type`. */
export const coreRules: Readonly<Record<string, TypeRule>> = {
  ...autoscalerRules,
  ...configDataRules,
  ...eventRules,
  ...nodeRules,
}
