import { each, request, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from '../workloads/templates.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor({ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', value: 1000 })
const { create, merge } = steps
const pod = stepsFor(POD).create
const DEFAULT = { globalDefault: true }

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { description: 'For batch jobs.' }),
    ...each(create, {
      'has no value': { value: undefined },
      'has a negative value': { value: -10 },
      'has the highest value': { value: 1_000_000_000 },
      'has too high a value': { value: 1_000_000_001 },
      'has a reserved name': { 'metadata.name': 'system-mine' },
      'never preempts': { preemptionPolicy: 'Never' },
      'has an unknown preemption policy': { preemptionPolicy: 'Always' },
    }),
    ...each((edits: Edits) => [create(), merge(edits)], {
      'changes its value': { value: 2000 },
      'changes its preemption policy': { preemptionPolicy: 'Never' },
    }),
    'is the second default': [
      create(DEFAULT),
      SETTLE,
      create({ ...DEFAULT, 'metadata.name': 'b' }),
    ],
    'is the default of a pod': [create(DEFAULT), SETTLE, pod()],
    'is named by a pod': [create(), SETTLE, pod({ 'spec.priorityClassName': '$id' })],
    'is contradicted by a pod': [
      create(),
      SETTLE,
      pod({ 'spec.priorityClassName': '$id', 'spec.priority': 5 }),
    ],
    'is built in and cannot be deleted': request(
      'DELETE',
      `${steps.collection}/system-node-critical?dryRun=All`,
    ),
  },
}
