import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle, TEMPLATE, templateCases } from './templates.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'PodTemplate', template: TEMPLATE })

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'template.spec.containers.0.image': 'nginx:1.28' }),
    ...templateCases(steps, 'template'),
  },
}
