import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle, SELECTED, selectorCases, templateCases } from './templates.ts'

const steps = stepsFor({ apiVersion: 'apps/v1', kind: 'DaemonSet', spec: SELECTED })
const { create, merge, get } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.template.spec.containers.0.image': 'nginx:1.28' }),
    ...templateCases(steps, 'spec.template'),
    ...selectorCases(steps),
    ...each((rollingUpdate: Edits) => create({ 'spec.updateStrategy': { rollingUpdate } }), {
      'may lose a tenth': { maxUnavailable: '10%' },
      surges: { maxSurge: 1, maxUnavailable: 0 },
      'surges and may lose a pod': { maxSurge: 1 },
      'may neither surge nor lose a pod': { maxUnavailable: 0 },
      'surges by 110%': { maxSurge: '110%', maxUnavailable: 0 },
    }),
    ...each(create, {
      'updates on delete': { 'spec.updateStrategy.type': 'OnDelete' },
      'has an unknown strategy': { 'spec.updateStrategy.type': 'Recreate' },
      'keeps a negative history': { 'spec.revisionHistoryLimit': -1 },
      'has replicas': { 'spec.replicas': 2 },
      'uses the host network': {
        'spec.template.spec.hostNetwork': true,
        'spec.template.spec.containers.0.ports': [{ containerPort: 9100 }],
        'spec.template.spec.tolerations': [{ operator: 'Exists' }],
      },
    }),
    'has no scale': [create(), get('/scale')],
    'reports its status': [
      create(),
      merge({ status: { desiredNumberScheduled: 3, numberReady: 2 } }, '/status'),
    ],
    'reports a negative count': [create(), merge({ 'status.numberReady': -1 }, '/status')],
  },
}
