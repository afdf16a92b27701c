import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle, replicaCases, TEMPLATE, templateCases } from './templates.ts'

const spec = { template: TEMPLATE }
const steps = stepsFor({ apiVersion: 'v1', kind: 'ReplicationController', spec })
const { create, merge } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.replicas': 3 }),
    ...templateCases(steps, 'spec.template'),
    ...replicaCases(steps),
    'has its own selector and labels': create({
      'spec.selector.app': 'web',
      'metadata.labels.team': 'a',
    }),
    'has a selector that misses its template': create({ 'spec.selector.app': 'db' }),
    'has a template without labels': create({ 'spec.template.metadata': undefined }),
    'has a negative minReadySeconds': create({ 'spec.minReadySeconds': -1 }),
    'changes its selector': [
      create(),
      merge({ 'spec.selector.app': 'b', 'spec.template.metadata.labels.app': 'b' }),
    ],
  },
}
