import { stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from './life-cycles.ts'
import { binding, bindingCases } from './rbac-cases.ts'

const steps = stepsFor(binding('ClusterRoleBinding'))

export const suite: Suite = {
  cases: { ...clusterLifeCycle(steps, { 'subjects.0.name': 'joe' }), ...bindingCases(steps) },
}
