import { each, SETTLE, stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle, withEachStep } from './life-cycles.ts'

const steps = stepsFor({
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'FlowSchema',
  spec: {
    priorityLevelConfiguration: { name: 'catch-all' },
    rules: [
      {
        subjects: [{ kind: 'User', user: { name: 'nobody' } }],
        nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/nothing'] }],
      },
    ],
  },
})
const { create, merge } = steps

const cases = {
  ...clusterLifeCycle(steps, { 'spec.matchingPrecedence': 500 }),
  ...each(create, {
    'distinguishes users': { 'spec.distinguisherMethod.type': 'ByUser' },
    'has too high a precedence': { 'spec.matchingPrecedence': 10_001 },
    'has no priority level': { 'spec.priorityLevelConfiguration': undefined },
    'has a rule without subjects': { 'spec.rules.0.subjects': [] },
  }),
  'reports a condition': [
    create(),
    merge({ 'status.conditions': [{ type: 'Dangling', status: 'False' }] }, '/status'),
  ],
}

export const suite: Suite = {
  // kube-apiserver writes the condition Dangling soon after each write.
  cases: withEachStep(cases, (step) => (step.method === 'GET' ? [step] : [step, SETTLE])),
}
