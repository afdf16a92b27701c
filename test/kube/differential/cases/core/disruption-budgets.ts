import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { LABELS, lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  spec: { selector: { matchLabels: LABELS }, minAvailable: 1 },
})
const { create, update, merge, strategic } = steps
const CONDITION = {
  type: 'DisruptionAllowed',
  status: 'True',
  reason: 'SufficientPods',
  lastTransitionTime: '2025-01-01T00:00:00Z',
}

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.minAvailable': 2 }),
    ...each((edits: Edits) => create(below('spec', edits)), {
      'keeps half of its pods': { minAvailable: '50%' },
      'keeps 150%': { minAvailable: '150%' },
      'keeps a quoted number': { minAvailable: '1' },
      'keeps a negative number': { minAvailable: -1 },
      'may lose no pod': { minAvailable: undefined, maxUnavailable: 0 },
      'has both limits': { maxUnavailable: 1 },
      'has no limit': { minAvailable: undefined },
      'has no selector': { selector: undefined },
      'has an empty selector': { selector: {} },
      'has an invalid selector': { 'selector.matchLabels.app': 'a b' },
      'lets unhealthy pods go': { unhealthyPodEvictionPolicy: 'AlwaysAllow' },
      'has an unknown eviction policy': { unhealthyPodEvictionPolicy: 'Always' },
    }),
    'switches its limit': [
      create(),
      merge({ 'spec.minAvailable': null, 'spec.maxUnavailable': 1 }),
    ],
    'patches its selector': [create(), strategic({ 'spec.selector.matchLabels.tier': 'a' })],
    ...each((edits: Edits) => [create(), update(below('status', edits), '/status')], {
      'reports its status': { disruptionsAllowed: 1, expectedPods: 2, conditions: [CONDITION] },
      'reports a negative count': { currentHealthy: -1 },
      'reports a condition without a reason': { conditions: [{ ...CONDITION, reason: '' }] },
    }),
  },
}
