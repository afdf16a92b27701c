import { each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { CLAIM } from '../storage/manifests.ts'
import { lifeCycle, POD } from '../workloads/templates.ts'

const steps = stepsFor({
  apiVersion: 'v1',
  kind: 'LimitRange',
  spec: { limits: [{ type: 'Container', max: { cpu: '2' } }] },
})
const limit = (item: Edits) => steps.create({ 'spec.limits': [{ type: 'Container', ...item }] })
const pod = (resources: Edits) => stepsFor(POD).create({ 'spec.containers.0.resources': resources })
const cpu = (amount: string) => ({ cpu: amount })
const STORAGE = { type: 'PersistentVolumeClaim', min: { storage: '2Gi' }, max: { storage: '9Gi' } }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.limits.0.max.cpu': '4' }),
    ...each(limit, {
      'has only defaults': { default: { cpu: '0.5', memory: '512Mi' } },
      'has only a minimum': { min: cpu('100m') },
      'has a minimum above its maximum': { min: cpu('2'), max: cpu('1') },
      'has a default above its maximum': { default: cpu('2'), max: cpu('1') },
      'has a default below its minimum': { default: cpu('1'), min: cpu('2') },
      'has a default request above its default': { default: cpu('1'), defaultRequest: cpu('2') },
      'has a ratio below one': { maxLimitRequestRatio: cpu('0.5') },
      'has a ratio beyond its bounds': {
        min: cpu('1'),
        max: cpu('2'),
        maxLimitRequestRatio: cpu('4'),
      },
      'limits an unknown resource': { max: { gpu: '1' } },
      'overcommits an extended resource': {
        default: { 'example.com/gpu': '2' },
        defaultRequest: { 'example.com/gpu': '1' },
      },
      'limits pods': { type: 'Pod', max: { memory: '1Gi' } },
      'has defaults for pods': { type: 'Pod', default: cpu('1') },
      'limits claims': STORAGE,
      'limits claims without storage': { type: STORAGE.type },
      'has an unknown type': { type: 'container' },
      'has no type': { type: undefined, max: cpu('1') },
    }),
    'has no limits': steps.create({ spec: {} }),
    'repeats a type': steps.create({ 'spec.limits.1': { type: 'Container' } }),
    ...each(([item, resources]: readonly [Edits, Edits]) => [limit(item), SETTLE, pod(resources)], {
      'gives a pod its defaults': [{ default: cpu('1'), defaultRequest: cpu('200m') }, {}],
      'refuses a pod above its maximum': [{ max: cpu('1') }, { limits: cpu('2') }],
      'refuses a pod below its minimum': [{ min: cpu('1') }, { requests: cpu('100m') }],
      'refuses a pod without a limit': [{ type: 'Pod', max: cpu('1') }, {}],
      'refuses a pod above its ratio': [
        { maxLimitRequestRatio: cpu('2') },
        { requests: cpu('1'), limits: cpu('3') },
      ],
    }),
    'refuses a small claim': [limit(STORAGE), SETTLE, stepsFor(CLAIM).create()],
  },
}
