import { stepsFor, type Suite } from '../../steps.ts'
import { ADMISSION, NO_REQUEST } from './admission-manifests.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor({
  apiVersion: ADMISSION,
  kind: 'ValidatingAdmissionPolicyBinding',
  spec: {
    policyName: 'missing',
    validationActions: ['Deny'],
    matchResources: { resourceRules: [NO_REQUEST] },
  },
})

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.validationActions': ['Warn', 'Audit'] }),
    'has parameters': steps.create({
      'spec.paramRef': { name: 'a', namespace: 'default', parameterNotFoundAction: 'Deny' },
    }),
  },
}
