import { stepsFor, type Suite } from '../../steps.ts'
import { ADMISSION, NO_REQUEST } from './admission-manifests.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor({
  apiVersion: ADMISSION,
  kind: 'ValidatingAdmissionPolicy',
  spec: {
    matchConstraints: { resourceRules: [NO_REQUEST] },
    validations: [{ expression: 'object.spec.replicas < 5' }],
  },
})
const { create, merge } = steps

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.failurePolicy': 'Ignore' }),
    'has parameters': create({ 'spec.paramKind': { apiVersion: 'v1', kind: 'ConfigMap' } }),
    'reports its type check': [
      create(),
      merge({ status: { observedGeneration: 1, typeChecking: {} } }, '/status'),
    ],
  },
}
