import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle, replicaCases, SELECTED, selectorCases, templateCases } from './templates.ts'

const steps = stepsFor({ apiVersion: 'apps/v1', kind: 'ReplicaSet', spec: SELECTED })
const { create, update, list } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.replicas': 3 }),
    ...templateCases(steps, 'spec.template'),
    ...selectorCases(steps),
    ...replicaCases(steps),
    'changes its image': [create(), update({ 'spec.template.spec.containers.0.image': 'b' })],
    'is selected by its replicas': [create(), list('?fieldSelector=status.replicas=0')],
    'reports more labelled than existing replicas': [
      create(),
      update({ status: { replicas: 1, fullyLabeledReplicas: 2 } }, '/status'),
    ],
  },
}
