import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from './fixtures.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'Node' })
const { create, update, merge, strategic, list } = steps
const spec = (edits: Edits) => create(below('spec', edits))
const TAINT = { key: 'dedicated', value: 'db', effect: 'NoSchedule' }
const ADDRESS = { type: 'InternalIP', address: '203.0.113.1' }
const STATUS = {
  capacity: { cpu: '4', memory: '8Gi', pods: '110' },
  conditions: [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }],
  addresses: [ADDRESS, { type: 'ExternalIP', address: '203.0.113.2' }],
  nodeInfo: { kubeletVersion: 'v1.34.0', osImage: 'Debian', kernelVersion: '6.1.0' },
}

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.unschedulable': true }),
    'registers with its status': create({ status: STATUS }),
    'has roles': create({
      'metadata.labels': { 'node-role.kubernetes.io/control-plane': '', 'kubernetes.io/role': 'a' },
    }),
    ...each((edits: Edits) => spec({ taints: [{ ...TAINT, ...edits }] }), {
      'has a taint': {},
      'has a taint without an effect': { effect: '' },
      'has a taint with an unknown effect': { effect: 'NoScheduling' },
      'has a taint without a key': { key: '' },
      'has a taint with an invalid key': { key: 'a=b' },
      'has a taint with an invalid value': { value: 'a b' },
    }),
    ...each(spec, {
      'repeats a taint': { taints: [TAINT, { ...TAINT, value: 'web' }] },
      'has a pod range': { podCIDR: '10.244.0.0/24' },
      'has pod ranges of both families': { podCIDRs: ['10.244.0.0/24', '2001:db8::/64'] },
      'has two pod ranges of one family': { podCIDRs: ['10.244.0.0/24', '10.244.1.0/24'] },
      'has pod ranges that disagree': { podCIDR: '10.244.0.0/24', podCIDRs: ['10.244.1.0/24'] },
      'has a malformed pod range': { podCIDR: '10.244.0.0' },
      'has an external ID': { externalID: 'i-123' },
    }),
    'gains a pod range': [create(), merge({ 'spec.podCIDR': '10.244.0.0/24' })],
    'changes its pod range': [
      spec({ podCIDR: '10.244.0.0/24' }),
      merge({ 'spec.podCIDR': '10.244.1.0/24' }),
    ],
    'gains a provider ID': [create(), merge({ 'spec.providerID': 'cloud://a' })],
    'changes its provider ID': [
      spec({ providerID: 'cloud://a' }),
      merge({ 'spec.providerID': 'b' }),
    ],
    'loses its taints': [create(), strategic({ 'spec.taints': null })],
    'changes its status without the subresource': [create(), update({ status: STATUS })],
    ...each((edits: Edits) => [create({ status: STATUS }), strategic(edits, '/status')], {
      'reports that it is not ready': {
        'status.conditions.0': { type: 'Ready', status: 'Unknown' },
      },
      'reports pressure': { 'status.conditions.0': { type: 'DiskPressure', status: 'True' } },
      'reports an extended resource': { 'status.capacity': { 'example.com/gpu': '2' } },
      'reports half an extended resource': { 'status.capacity': { 'example.com/gpu': '0.5' } },
      'reports a negative capacity': { 'status.capacity.cpu': '-1' },
      'is labelled through its status': { 'metadata.labels.a': 'b', 'spec.unschedulable': true },
    }),
    'reports an address twice': [
      create(),
      update({ 'status.addresses': [ADDRESS, ADDRESS] }, '/status'),
    ],
    'is listed as schedulable': [
      create(),
      list('?fieldSelector=spec.unschedulable%3Dfalse,metadata.name%3D$id'),
    ],
  },
  known: {
    'Kubernetes 1.37 reports a changed providerID as invalid.': ['changes its provider ID'],
  },
}
