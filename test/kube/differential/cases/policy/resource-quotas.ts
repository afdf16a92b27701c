import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'ResourceQuota', spec: { hard: { pods: '10' } } })
const { create, merge } = steps
const HARD = { pods: '10', 'requests.cpu': '4', 'limits.memory': '8Gi' }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.hard.pods': '20' }),
    ...each((hard: Edits) => create({ 'spec.hard': hard }), {
      'limits nothing': {},
      'limits compute resources': { 'requests.cpu': 0.5, 'limits.memory': '2048Mi' },
      'limits object counts': { 'count/deployments.apps': 5, 'services.nodeports': 0 },
      'limits storage by class': { 'gold.storageclass.storage.k8s.io/requests.storage': '1Ti' },
      'limits an extended resource': { 'requests.example.com/gpu': 4 },
      'limits an unknown resource': { deployments: '5' },
      'limits plain storage': { storage: '5Gi' },
      'allows a negative count': { pods: '-1' },
      'allows half a pod': { pods: '1.5' },
      'allows more requests than limits': { 'requests.cpu': '4', 'limits.cpu': '2' },
    }),
    ...each(create, {
      'has a scope': { 'spec.scopes': ['NotTerminating'] },
      'has an unknown scope': { 'spec.scopes': ['Burstable'] },
      'has conflicting scopes': { 'spec.scopes': ['BestEffort', 'NotBestEffort'] },
      'limits the CPU of best-effort pods': { spec: { hard: HARD, scopes: ['BestEffort'] } },
      'is created with a status': { 'status.hard': HARD },
    }),
    ...each((one: Edits) => create({ 'spec.scopeSelector.matchExpressions': [one] }), {
      'selects a priority class': { scopeName: 'PriorityClass', operator: 'In', values: ['high'] },
      'selects by In without values': { scopeName: 'PriorityClass', operator: 'In' },
      'selects by Exists with values': {
        scopeName: 'PriorityClass',
        operator: 'Exists',
        values: ['a'],
      },
      'selects by an unknown operator': { scopeName: 'PriorityClass', operator: 'Is' },
      'selects an unknown scope': { scopeName: 'Priority', operator: 'Exists' },
      'selects BestEffort by value': { scopeName: 'BestEffort', operator: 'In', values: ['a'] },
    }),
    'changes its scopes': [create(), merge({ 'spec.scopes': ['BestEffort'] })],
    ...each((status: Edits) => [create(), merge({ status }, '/status')], {
      'reports its usage': { hard: HARD, used: { pods: '1', 'requests.cpu': '500m' } },
      'reports a negative usage': { hard: HARD, used: { pods: '-1' } },
    }),
  },
}
