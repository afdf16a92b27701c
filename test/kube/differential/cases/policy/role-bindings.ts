import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { binding, bindingCases } from './rbac-cases.ts'

const steps = stepsFor(binding('RoleBinding'))

export const suite: Suite = {
  cases: { ...lifeCycle(steps, { 'subjects.0.name': 'joe' }), ...bindingCases(steps) },
}
