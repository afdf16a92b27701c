import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { DRIVER, many, OPAQUE, selector, V1 } from './fixtures.ts'

const SPEC = {
  driver: DRIVER,
  nodeName: 'n1',
  pool: { name: 'n1', generation: 1, resourceSliceCount: 1 },
}
const TAINT = { key: 'a.io/hot', effect: 'NoExecute' }
const SINCE = { ...TAINT, timeAdded: '2020-01-01T00:00:00Z' }
const COUNTERS = { counters: { memory: { value: '1Gi' } } }
const TERM = { matchExpressions: [{ key: 'a', operator: 'Exists' }] }

const sliceIn = (apiVersion: string, device: Edits) =>
  stepsFor({ apiVersion, kind: 'ResourceSlice', spec: { ...SPEC, devices: [device] } })
const slice = sliceIn(V1, { name: 'gpu-0' })
const old = sliceIn(`${V1}beta1`, { name: 'gpu-0', basic: { attributes: { a: { int: 1 } } } })
const deviceClass = stepsFor({ apiVersion: V1, kind: 'DeviceClass', spec: {} })
// 1.34 has this kind only as an alpha version.
const rule = stepsFor({
  apiVersion: `${V1}alpha3`,
  kind: 'DeviceTaintRule',
  spec: { deviceSelector: { driver: DRIVER }, taint: SINCE },
})
const shared = (requestPolicy: Edits) => ({
  allowMultipleAllocations: true,
  'capacity.memory': { value: '8', requestPolicy },
})

export const suite: Suite = {
  cases: {
    ...each((edits: Edits) => slice.create(below('spec', edits)), {
      'is valid': {},
      'has no driver': { driver: undefined },
      'has a long driver': { driver: 'a'.repeat(64) },
      'has an invalid pool': { pool: { name: 'a//b', generation: -1, resourceSliceCount: 0 } },
      'is on no node': { nodeName: undefined },
      'is on an invalid node': { nodeName: 'N' },
      'is on one node and on all': { allNodes: true },
      'is not on all nodes': { allNodes: false },
      'has two terms': { nodeName: undefined, 'nodeSelector.nodeSelectorTerms': [TERM, TERM] },
      'leaves nodes to a device without one': { nodeName: undefined, perDeviceNodeSelection: true },
      'repeats a device': { 'devices.1.name': 'gpu-0' },
      'has 129 devices': { devices: many(129, (name) => ({ name })) },
      'has counters': { devices: undefined, sharedCounters: [{ name: 'a', ...COUNTERS }] },
      'has an empty set of counters': { devices: undefined, sharedCounters: [{ name: 'A' }] },
    }),
    ...each((edits: Edits) => slice.create(below('spec.devices.0', edits)), {
      'device has an invalid name': { name: 'a/b' },
      'device has a node of its own': { nodeName: 'n2' },
      'device has attributes': {
        attributes: {
          a: { bool: false },
          'a.io/b': { version: '1.2.3-rc.1+x' },
          c: { string: '' },
        },
      },
      'device has invalid attributes': {
        attributes: {
          two: { int: 1, bool: true },
          version: { version: '1.2' },
          long: { string: 'a'.repeat(65) },
        },
      },
      'device has an invalid attribute name and no value': { attributes: { 'a-b': {} } },
      'device has 33 attributes': {
        attributes: Object.fromEntries(many(33, (name) => [name, { int: 1 }])),
      },
      'device has a taint': { taints: [TAINT] },
      'device has an invalid taint': { taints: [{ key: 'a b', value: 'a b' }] },
      'device has conditions that overlap': {
        bindingConditions: ['a'],
        bindingFailureConditions: ['a'],
      },
      'device cannot fail to bind': { bindingConditions: ['a'] },
      'device is not shared': { ...shared({ default: '1' }), allowMultipleAllocations: false },
      'device has a range': shared({ default: '2', validRange: { min: '2', max: '8', step: '2' } }),
      'device has a wrong range': shared({
        default: '3',
        validRange: { min: '2', max: '9', step: '2' },
      }),
      'device has a default below its range': shared({ default: '1', validRange: { min: '2' } }),
      'device has wrong values': shared({ default: '3', validValues: ['9', '1'] }),
      'device has no default': shared({ validValues: ['1'] }),
    }),
    moves: [
      slice.create(),
      slice.merge(below('spec', { driver: 'a.io', nodeName: 'n2', 'pool.name': 'n2' })),
    ],
    'is written as v1beta1': [old.create({ 'spec.devices.0.basic.taints': [TAINT] }), slice.get()],
    'is invalid as v1beta1': old.create({ 'spec.devices.0.basic.attributes.a.bool': true }),
    ...each((edits: Edits) => deviceClass.create(below('spec', edits)), {
      'class is valid': {
        selectors: [selector(`device.driver == "${DRIVER}"`)],
        config: [OPAQUE],
        extendedResourceName: 'example.com/gpu',
      },
      'class has a selector that does not parse': { selectors: [selector('device.driver ==')] },
      'class has 33 configurations': { config: many(33, () => OPAQUE) },
      'class stands for a native resource': { extendedResourceName: 'cpu' },
    }),
    'rule is valid': rule.create(),
    'rule selects invalid names': rule.create({
      'spec.deviceSelector': { driver: 'a_b', pool: 'A', device: 'a.b' },
    }),
    'rule has no effect': rule.create({ 'spec.taint.effect': undefined }),
  },
  known: {
    'Kubernetes 1.37 reports this at another path or for another reason.': [
      'has no driver',
      'repeats a device',
      'device has an invalid attribute name and no value',
      'device has a default below its range',
    ],
    'Kubernetes 1.37 omits an empty `devices`, and gives a rule a status.': [
      'has counters',
      'rule is valid',
    ],
  },
}
