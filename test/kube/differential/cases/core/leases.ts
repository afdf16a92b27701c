import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  spec: { holderIdentity: 'a', leaseDurationSeconds: 15 },
})
const { create, update, merge } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.renewTime': '2025-01-01T00:00:00.123456Z' }),
    'has no spec': create({ spec: undefined }),
    ...each((edits: Edits) => create(below('spec', edits)), {
      'lasts no time': { leaseDurationSeconds: 0 },
      'has no transitions': { leaseTransitions: 0 },
      'has negative transitions': { leaseTransitions: -1 },
      'has a time in seconds': { acquireTime: '2025-01-01T00:00:00Z' },
      'has a time with an offset': { acquireTime: '2025-01-01T02:00:00.000000+02:00' },
    }),
    'is released': [create(), update({ 'spec.holderIdentity': '' })],
    'is taken with a stale version': [
      create(),
      merge({ 'spec.holderIdentity': 'b' }),
      update({ 'metadata.resourceVersion': '$firstVersion', 'spec.holderIdentity': 'c' }),
    ],
  },
}
