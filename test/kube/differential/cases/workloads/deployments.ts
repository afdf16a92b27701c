import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { DEPLOYMENT, lifeCycle, replicaCases, selectorCases, templateCases } from './templates.ts'

const steps = stepsFor(DEPLOYMENT)
const { create, update, merge, strategic, apply } = steps
const IMAGE = { 'spec.template.spec.containers.0.image': 'nginx:1.28' }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, IMAGE),
    ...templateCases(steps, 'spec.template'),
    ...selectorCases(steps),
    ...replicaCases(steps),
    ...each((rollingUpdate: Edits) => create({ 'spec.strategy': { rollingUpdate } }), {
      'surges by one': { maxSurge: 1, maxUnavailable: 0 },
      'surges by 200%': { maxSurge: '200%' },
      'may neither surge nor lose a pod': { maxSurge: 0, maxUnavailable: '0%' },
      'may lose 110%': { maxUnavailable: '110%' },
      'surges by a quoted number': { maxSurge: '1' },
      'surges by a negative number': { maxSurge: -1 },
    }),
    ...each(create, {
      'is recreated': { 'spec.strategy.type': 'Recreate' },
      'has an unknown strategy': { 'spec.strategy.type': 'BlueGreen' },
      'has a deadline within minReadySeconds': { 'spec.minReadySeconds': 600 },
      'has a negative deadline': { 'spec.progressDeadlineSeconds': -1 },
      'keeps no history': { 'spec.revisionHistoryLimit': 0 },
      'keeps a negative history': { 'spec.revisionHistoryLimit': -1 },
      'has two containers': { 'spec.template.spec.containers.1': { name: 'b', image: 'envoy' } },
    }),
    'is paused and resumed': [
      create(),
      strategic({ 'spec.paused': true }),
      strategic({ 'spec.paused': null }),
    ],
    'is restarted': [
      create(),
      strategic({
        'spec.template.metadata.annotations': {
          'kubectl.kubernetes.io/restartedAt': '2025-01-01T00:00:00Z',
        },
      }),
    ],
    'switches to Recreate and keeps rollingUpdate': [
      create(),
      merge({ 'spec.strategy.type': 'Recreate' }),
    ],
    'switches to Recreate with retainKeys': [
      create(),
      strategic({ 'spec.strategy': { $retainKeys: ['type'], type: 'Recreate' } }),
    ],
    'switches to Recreate by apply': [apply(), apply({ 'spec.strategy.type': 'Recreate' })],
    'changes its spec through status': [create(), update({ 'spec.replicas': 9 }, '/status')],
    'changes its labels through status': [create(), merge({ 'metadata.labels.a': 'b' }, '/status')],
    'changes its status through the object': [create(), update({ 'status.replicas': 9 })],
    'lowers its collision count': [
      create(),
      merge({ 'status.collisionCount': 2 }, '/status'),
      merge({ 'status.collisionCount': 1 }, '/status'),
    ],
  },
}
