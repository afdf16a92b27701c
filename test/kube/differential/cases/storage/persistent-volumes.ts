import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from '../policy/life-cycles.ts'
import { classAnnotation } from './manifests.ts'

const steps = stepsFor({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/d' } },
})
const { create, merge } = steps
const POLICY = 'spec.persistentVolumeReclaimPolicy'
const CSI = { driver: 'csi.example.com', volumeHandle: 'vol-1' }
const NFS = { server: 'nfs.example.com', path: '/exports' }
const CLAIM_REF = { 'spec.claimRef': { namespace: 'default', name: 'data' } }

const on = (key: string, value: string) => ({
  required: {
    nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }],
  },
})
const NODE = on('kubernetes.io/hostname', 'a')

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { [POLICY]: 'Delete' }),
    ...each(create, {
      'has no spec': { spec: undefined },
      'has no capacity': { 'spec.capacity': undefined },
      'has a capacity of zero': { 'spec.capacity.storage': '0' },
      'has a negative capacity': { 'spec.capacity.storage': '-1Gi' },
      'has a capacity under another name': { 'spec.capacity': { size: '1Gi' } },
      'has a fraction of a byte': { 'spec.capacity.storage': '100m' },
      'has no access modes': { 'spec.accessModes': [] },
      'has an unknown access mode': { 'spec.accessModes': ['ReadWrite'] },
      'is for one pod and for many': { 'spec.accessModes': ['ReadWriteOncePod', 'ReadOnlyMany'] },
      'is recycled': { [POLICY]: 'Recycle' },
      'recycles the root directory': { [POLICY]: 'Recycle', 'spec.hostPath.path': '/' },
      'has an unknown reclaim policy': { [POLICY]: 'Keep' },
      'has an unknown volume mode': { 'spec.volumeMode': 'Raw' },
      'has a class and mount options': {
        'spec.storageClassName': 'a',
        'spec.mountOptions': ['ro'],
      },
      'has an invalid class': { 'spec.storageClassName': 'Fast_SSD' },
      'names its class in the annotation': classAnnotation('fast'),
      'has an attributes class without CSI': { 'spec.volumeAttributesClassName': 'gold' },
      'is reserved for a claim': CLAIM_REF,
      'has two sources': { 'spec.nfs': NFS },
      'has an empty host path': { 'spec.hostPath.path': '' },
      'has a host path with backsteps': { 'spec.hostPath.path': '/a/../b' },
      'has an unknown host path type': { 'spec.hostPath.type': 'Folder' },
      'has an empty node affinity': { 'spec.nodeAffinity': {} },
      'has a node affinity without terms': { 'spec.nodeAffinity.required.nodeSelectorTerms': [] },
      'selects nodes by a deprecated label': {
        'spec.nodeAffinity': on('failure-domain.beta.kubernetes.io/zone', 'a'),
      },
      'is created with a status': { 'status.phase': 'Bound' },
    }),
    ...each(
      (source: Edits) =>
        create({ spec: { ...(steps.base['spec'] as object), hostPath: undefined, ...source } }),
      {
        'has no source': {},
        'is on NFS': { nfs: NFS },
        'is on NFS with a relative path': { nfs: { ...NFS, path: 'exports' } },
        'is on NFS without a server': { nfs: { path: '/exports' } },
        'is local': { local: { path: '/mnt/a' }, nodeAffinity: NODE },
        'is local to no node': { local: { path: '/mnt/a' } },
        'is local with backsteps': { local: { path: '/mnt/../a' }, nodeAffinity: NODE },
        'is a CSI volume': { csi: { ...CSI, fsType: 'ext4', volumeAttributes: { tier: 'a' } } },
        'is a CSI volume without a handle': { csi: { driver: CSI.driver } },
        'has an invalid CSI driver': { csi: { ...CSI, driver: 'example.com/csi' } },
        'has a CSI secret without a namespace': {
          csi: { ...CSI, nodePublishSecretRef: { name: 'a' } },
        },
        'is on iSCSI': {
          iscsi: { targetPortal: '203.0.113.1:3260', iqn: 'iqn.2001-04.com.example:a', lun: 0 },
        },
        'is on iSCSI with an invalid name': {
          iscsi: { targetPortal: '203.0.113.1', iqn: 'a', lun: 256 },
        },
        'is an EBS volume': { awsElasticBlockStore: { volumeID: 'vol-1', fsType: 'ext4' } },
        'is on RBD': { rbd: { monitors: ['203.0.113.1:6789'], image: 'a' } },
      },
    ),
    ...each((edits: Edits) => [create(), merge(edits)], {
      grows: { 'spec.capacity.storage': '2Gi' },
      'changes its path': { 'spec.hostPath.path': '/other' },
      'changes its volume mode': { 'spec.volumeMode': 'Block' },
      'changes its access modes': { 'spec.accessModes': ['ReadWriteMany'] },
      'gets a node affinity': { 'spec.nodeAffinity': NODE },
    }),
    'moves to another node': [
      create({ 'spec.nodeAffinity': NODE }),
      merge({ 'spec.nodeAffinity': on('kubernetes.io/hostname', 'b') }),
    ],
    'is freed of its claim': [create(CLAIM_REF), merge({ 'spec.claimRef': null })],
    'becomes available': [create(), merge({ 'status.phase': 'Available' }, '/status')],
    fails: [create(), merge({ status: { phase: 'Failed', reason: 'Gone' } }, '/status')],
  },
}
