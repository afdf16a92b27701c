import { each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { CLAIM, classAnnotation, DEFAULT_CLASS, STORAGE_CLASS } from './manifests.ts'

const steps = stepsFor(CLAIM)
const { create, update, merge } = steps
const addClass = stepsFor(STORAGE_CLASS).create
const SIZE = 'spec.resources.requests.storage'
const SNAPSHOT = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' }
const CLONE = { kind: 'PersistentVolumeClaim', name: 'b' }
const BACKUP = { apiGroup: 'example.com', kind: 'Backup', name: 'monday' }
const BOUND = { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } }

const bound = (allowVolumeExpansion: boolean) => [
  addClass({ allowVolumeExpansion }),
  SETTLE,
  create({ 'spec.storageClassName': '$id', 'spec.volumeName': 'disk' }),
  update({ status: BOUND }, '/status'),
]

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.volumeName': 'disk' }),
    ...each(create, {
      'has no spec': { spec: undefined },
      'has no access modes': { 'spec.accessModes': undefined },
      'has an abbreviated access mode': { 'spec.accessModes': ['RWO'] },
      'has several access modes': { 'spec.accessModes': ['ReadWriteMany', 'ReadOnlyMany'] },
      'is for one pod': { 'spec.accessModes': ['ReadWriteOncePod'] },
      'is for one pod and for many': { 'spec.accessModes': ['ReadWriteOncePod', 'ReadOnlyMany'] },
      'has only a limit': { 'spec.resources': { limits: { storage: '1Gi' } } },
      'requests nothing': { [SIZE]: '0' },
      'requests a negative size': { [SIZE]: '-1Gi' },
      'requests 1.5Gi': { [SIZE]: '1.5Gi' },
      'requests a fraction of a byte': { [SIZE]: '100m' },
      'requests 10GB': { [SIZE]: '10GB' },
      'is a block device': { 'spec.volumeMode': 'Block' },
      'has a volume mode in lower case': { 'spec.volumeMode': 'block' },
      'has an empty class': { 'spec.storageClassName': '' },
      'has an invalid class': { 'spec.storageClassName': 'Fast_SSD' },
      'names its class in the annotation': classAnnotation('fast'),
      'has an attributes class': { 'spec.volumeAttributesClassName': 'gold' },
      'has an invalid attributes class': { 'spec.volumeAttributesClassName': 'Gold' },
      'selects volumes': { 'spec.selector.matchLabels.tier': 'fast' },
      'selects volumes by In without values': {
        'spec.selector.matchExpressions': [{ key: 'tier', operator: 'In' }],
      },
      'clones a claim': { 'spec.dataSource': CLONE },
      'restores a snapshot': { 'spec.dataSource': SNAPSHOT },
      'restores a snapshot without its group': {
        'spec.dataSource': { kind: 'VolumeSnapshot', name: 'monday' },
      },
      'has a custom dataSource': { 'spec.dataSource': BACKUP },
      'has a custom dataSourceRef': { 'spec.dataSourceRef': BACKUP },
      'has a dataSource without a name': { 'spec.dataSource.kind': CLONE.kind },
      'has a dataSourceRef to a Secret': { 'spec.dataSourceRef': { kind: 'Secret', name: 'b' } },
      'has a dataSourceRef in another namespace': {
        'spec.dataSourceRef': { ...SNAPSHOT, namespace: 'default' },
      },
      'has two different sources': { 'spec.dataSource': CLONE, 'spec.dataSourceRef': SNAPSHOT },
      'is created with a status': { status: BOUND },
    }),
    ...each((edits: Edits) => [create(), merge(edits)], {
      'grows while pending': { [SIZE]: '2Gi' },
      'changes its access mode': { 'spec.accessModes': ['ReadWriteMany'] },
      'changes its volume mode': { 'spec.volumeMode': 'Block' },
      'gets a class later': { 'spec.storageClassName': 'fast' },
      'gets a class annotation later': classAnnotation('fast'),
      'gets an attributes class while pending': { 'spec.volumeAttributesClassName': 'gold' },
    }),
    ...each((edits: Edits) => [...bound(true), merge(edits)], {
      grows: { [SIZE]: '2Gi' },
      shrinks: { [SIZE]: '500Mi' },
      'gets a limit while bound': { 'spec.resources.limits.storage': '2Gi' },
      'changes its class': { 'spec.storageClassName': 'slow' },
      'changes its volume': { 'spec.volumeName': 'other' },
      'gets an attributes class while bound': { 'spec.volumeAttributesClassName': 'gold' },
    }),
    ...each((status: Edits) => [create(), merge({ status }, '/status')], {
      'is bound': BOUND,
      'is lost': { phase: 'Lost' },
      'reports a negative capacity': { capacity: { storage: '-1' } },
      'reports a resize': {
        allocatedResources: { storage: '2Gi' },
        allocatedResourceStatuses: { storage: 'NodeResizePending' },
        conditions: [{ type: 'FileSystemResizePending', status: 'True' }],
      },
      'reports an unknown resize state': { allocatedResourceStatuses: { storage: 'Busy' } },
    }),
    'grows though its class forbids it': [...bound(false), merge({ [SIZE]: '2Gi' })],
    'takes back a part of its growth': [
      ...bound(true),
      merge({ [SIZE]: '9Gi' }),
      merge({ [SIZE]: '2Gi' }),
    ],
    'gets the default class': [addClass(DEFAULT_CLASS), SETTLE, create()],
    'declines the default class': [
      addClass(DEFAULT_CLASS),
      SETTLE,
      create({ 'spec.storageClassName': '' }),
    ],
    'changes its class annotation': [create(classAnnotation('a')), merge(classAnnotation('b'))],
    'is replaced by a manifest with a dataSource': [
      create({ 'spec.dataSource': CLONE }),
      steps.replace({ 'spec.dataSource': CLONE }),
    ],
  },
  known: {
    'kube-apiserver gives a new claim another version on the first update that changes nothing.': [
      'is updated without a change',
      'is applied, again, and with a change',
    ],
  },
}
