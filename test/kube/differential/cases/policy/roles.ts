import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { GROUP, RULE, ruleCases } from './rbac-cases.ts'

const steps = stepsFor({ apiVersion: `${GROUP}/v1`, kind: 'Role', rules: [RULE] })

export const suite: Suite = {
  cases: { ...lifeCycle(steps, { 'rules.0.verbs.1': 'list' }), ...ruleCases(steps) },
}
