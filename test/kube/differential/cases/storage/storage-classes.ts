import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from '../policy/life-cycles.ts'
import { DEFAULT_CLASS, STORAGE_CLASS } from './manifests.ts'

const steps = stepsFor(STORAGE_CLASS)
const { create, merge } = steps
const zones = (values: string[], key = 'topology.kubernetes.io/zone') => ({
  matchLabelExpressions: [{ key, values }],
})

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { allowVolumeExpansion: true }),
    ...each(create, {
      'is the default': DEFAULT_CLASS,
      'has no provisioner': { provisioner: undefined },
      'has an invalid provisioner': { provisioner: 'my provisioner' },
      'waits for a consumer': {
        volumeBindingMode: 'WaitForFirstConsumer',
        reclaimPolicy: 'Retain',
      },
      'has an unknown binding mode': { volumeBindingMode: 'Lazy' },
      recycles: { reclaimPolicy: 'Recycle' },
      'has an unknown reclaim policy': { reclaimPolicy: 'Keep' },
      'has parameters and mount options': { parameters: { type: 'gp3' }, mountOptions: ['ro'] },
      'has a parameter without a name': { parameters: { '': 'a' } },
      'has a numeric parameter': { parameters: { iops: 3000 } },
      'allows two zones': { allowedTopologies: [zones(['a', 'b'])] },
      'allows no zone': { allowedTopologies: [zones([])] },
      'allows a zone twice': { allowedTopologies: [zones(['a', 'a'])] },
      'repeats a topology': { allowedTopologies: [zones(['a']), zones(['a'])] },
      'has a deprecated topology key': {
        allowedTopologies: [zones(['a'], 'failure-domain.beta.kubernetes.io/zone')],
      },
    }),
    ...each((edits: Edits) => [create(), merge(edits)], {
      'becomes the default': DEFAULT_CLASS,
      'changes its provisioner': { provisioner: 'other.example.com' },
      'changes its parameters': { 'parameters.type': 'io2' },
      'changes its reclaim policy': { reclaimPolicy: 'Retain' },
      'changes its binding mode': { volumeBindingMode: 'WaitForFirstConsumer' },
      'changes its mount options': { mountOptions: ['noatime'] },
    }),
  },
  known: {
    'Kubernetes 1.37 reports these fields as immutable, as Keelson does.': [
      'changes its provisioner',
      'changes its parameters',
      'changes its reclaim policy',
    ],
  },
}
