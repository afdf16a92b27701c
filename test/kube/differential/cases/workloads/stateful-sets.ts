import { each, edited, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle, replicaCases, SELECTED, selectorCases, templateCases } from './templates.ts'

const spec = { ...SELECTED, serviceName: 'web' }
const steps = stepsFor({ apiVersion: 'apps/v1', kind: 'StatefulSet', spec })
const { create, update, merge, apply } = steps
const CLAIM = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
}
const claimed = (edits: Edits = {}): Edits => ({
  'spec.volumeClaimTemplates': [edited(CLAIM, edits)],
  'spec.template.spec.containers.0.volumeMounts': [{ name: 'data', mountPath: '/data' }],
})

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.template.spec.containers.0.image': 'nginx:1.28' }),
    ...templateCases(steps, 'spec.template'),
    ...selectorCases(steps),
    ...replicaCases(steps),
    ...each(create, {
      'has no service': { 'spec.serviceName': undefined },
      'has an invalid service name': { 'spec.serviceName': 'Web_1' },
      'starts pods in parallel': { 'spec.podManagementPolicy': 'Parallel' },
      'has an unknown pod management policy': { 'spec.podManagementPolicy': 'Random' },
      'updates on delete': { 'spec.updateStrategy.type': 'OnDelete' },
      'names the strategy RollingUpdate': { 'spec.updateStrategy.type': 'RollingUpdate' },
      'has an unknown strategy': { 'spec.updateStrategy.type': 'Canary' },
      'has a partition': { 'spec.updateStrategy.rollingUpdate.partition': 2 },
      'has a negative partition': { 'spec.updateStrategy.rollingUpdate.partition': -1 },
      'has a partition with OnDelete': {
        'spec.updateStrategy': { type: 'OnDelete', rollingUpdate: { partition: 1 } },
      },
      'starts at ordinal 5': { 'spec.ordinals.start': 5 },
      'starts at a negative ordinal': { 'spec.ordinals.start': -1 },
      'keeps a negative history': { 'spec.revisionHistoryLimit': -1 },
      'deletes claims when scaled': {
        'spec.persistentVolumeClaimRetentionPolicy.whenScaled': 'Delete',
      },
      'has an unknown retention policy': {
        'spec.persistentVolumeClaimRetentionPolicy.whenDeleted': 'Keep',
      },
      'has a claim template': claimed(),
      'has a claim template without a size': claimed({ 'spec.resources': undefined }),
      'has a claim template without access modes': claimed({ 'spec.accessModes': undefined }),
      'mounts a claim that it lacks': claimed({ 'metadata.name': 'other' }),
    }),
    ...each((edits: Edits) => [create(claimed()), update(edits)], {
      'changes its service': { 'spec.serviceName': 'other' },
      'changes its pod management policy': { 'spec.podManagementPolicy': 'Parallel' },
      'grows its claim template': claimed({ 'spec.resources.requests.storage': '2Gi' }),
      'changes its history limit': { 'spec.revisionHistoryLimit': 3 },
      'changes its first ordinal': { 'spec.ordinals.start': 1 },
    }),
    'applies a claim template twice': [apply(claimed()), apply(claimed())],
    'reports more current than existing replicas': [
      create(),
      merge({ status: { replicas: 1, currentReplicas: 2 } }, '/status'),
    ],
  },
  known: {
    'Kubernetes 1.37 names the immutable field instead of refusing the whole spec.': [
      'changes its selector',
      'changes its service',
      'changes its pod management policy',
      'grows its claim template',
    ],
  },
}
