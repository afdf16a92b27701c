import { stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle } from './templates.ts'

const data = { spec: { template: { $patch: 'replace' } } }
const steps = stepsFor({ apiVersion: 'apps/v1', kind: 'ControllerRevision', revision: 1, data })
const { create, update } = steps
const OWNER = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'a', uid: '1', controller: true }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { revision: 2 }),
    'has no data': create({ data: undefined }),
    'has no revision': create({ revision: undefined }),
    'has a negative revision': create({ revision: -1 }),
    'has a controller': create({ 'metadata.ownerReferences': [OWNER] }),
    'changes its data': [create(), update({ 'data.spec': {} })],
  },
}
