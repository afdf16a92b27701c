import { DEFAULT_LEVELS } from '../../../../../src/kube/api/objects/flow-defaults.ts'
import { each, request, stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor({
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'PriorityLevelConfiguration',
  spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } },
})
const { create, merge, collection } = steps
const RESPONSE = 'spec.limited.limitResponse'

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.limited.nominalConcurrencyShares': 5 }),
    ...each(create, {
      'queues with defaults': { [RESPONSE]: { type: 'Queue', queuing: {} } },
      'queues without settings': { [RESPONSE]: { type: 'Queue' } },
      'is limited without settings': { 'spec.limited': undefined },
      'lends 101%': { 'spec.limited.lendablePercent': 101 },
      'is exempt': { spec: { type: 'Exempt' } },
      'deals more queues than it has': {
        [RESPONSE]: { type: 'Queue', queuing: { queues: 2, handSize: 3 } },
      },
    }),
    'the built-in ones': [...DEFAULT_LEVELS.keys()].map((name) =>
      request('GET', `${collection}/${name}`),
    ),
    'reports a condition': [
      create(),
      merge({ 'status.conditions': [{ type: 'Ready', status: 'True' }] }, '/status'),
    ],
  },
}
