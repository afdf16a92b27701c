import { each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from '../workloads/templates.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor({ apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', handler: 'runsc' })
const { create, merge } = steps
const TOLERATION = { key: 'sandbox', operator: 'Exists', effect: 'NoSchedule' }
const FULL = {
  'overhead.podFixed': { cpu: '0.25', memory: '120Mi' },
  scheduling: { nodeSelector: { sandbox: 'yes' }, tolerations: [TOLERATION] },
}
const usedBy = (edits: Edits) => [
  create(FULL),
  SETTLE,
  stepsFor(POD).create({ 'spec.runtimeClassName': '$id', ...edits }),
]

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'overhead.podFixed.cpu': '100m' }),
    ...each(create, {
      'has overhead and scheduling': FULL,
      'has no handler': { handler: undefined },
      'has a handler with dots': { handler: 'io.containerd.runsc.v1' },
      'has a negative overhead': { 'overhead.podFixed.cpu': '-1' },
      'has an overhead of an unknown resource': { 'overhead.podFixed.disk': '1' },
      'has an invalid node selector': { 'scheduling.nodeSelector.sandbox': 'a b' },
      'has an invalid toleration': { 'scheduling.tolerations': [{ ...TOLERATION, value: 'a' }] },
      'repeats a toleration': { 'scheduling.tolerations': [TOLERATION, TOLERATION] },
    }),
    'changes its handler': [create(), merge({ handler: 'kata' })],
    ...each(usedBy, {
      'is named by a pod': {},
      'conflicts with the node selector of a pod': { 'spec.nodeSelector.sandbox': 'no' },
      'conflicts with the overhead of a pod': { 'spec.overhead.cpu': '1' },
    }),
  },
  known: {
    'kube-apiserver repeats `tolerations` in the path of the field.': ['has an invalid toleration'],
  },
}
