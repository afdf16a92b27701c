import { below, each, request, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const spec = {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
  maxReplicas: 5,
}
const kind = 'HorizontalPodAutoscaler'
const steps = stepsFor({ apiVersion: 'autoscaling/v1', kind, spec })
const { create, update } = steps
const v2 = stepsFor({ apiVersion: 'autoscaling/v2', kind, spec })
const readV2 = request('GET', v2.path)
const MEMORY = { name: 'memory', target: { type: 'Utilization', averageUtilization: 70 } }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.targetCPUUtilizationPercentage': 50 }),
    ...each((edits: Edits) => create(below('spec', edits)), {
      'has no maximum': { maxReplicas: undefined },
      'has a minimum above its maximum': { minReplicas: 6 },
      'has a target of zero': { targetCPUUtilizationPercentage: 0 },
      'has metrics': { metrics: [{ type: 'Resource', resource: MEMORY }] },
    }),
    'is read as v2': [create({ 'spec.targetCPUUtilizationPercentage': 150 }), readV2],
    'reports its status': [
      create(),
      update({ status: { currentReplicas: 2, currentCPUUtilizationPercentage: 40 } }, '/status'),
      readV2,
    ],
    'keeps the fields of v2 through an update': [
      v2.create({
        'spec.metrics': [{ type: 'Resource', resource: MEMORY }],
        'spec.behavior.scaleDown.stabilizationWindowSeconds': 60,
      }),
      update({ 'spec.maxReplicas': 9 }),
    ],
  },
  known: {
    'A manager keeps one entry in managedFields for all API versions.': [
      'keeps the fields of v2 through an update',
    ],
    'No manager owns the annotations that a conversion adds.': ['reports its status'],
    'Kubernetes 1.37 reports a missing maxReplicas as required.': ['has no maximum'],
  },
}
