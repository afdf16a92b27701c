import { each, request, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const TIME = '2025-01-01T00:00:00.000001Z'
const steps = stepsFor({
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  regarding: { apiVersion: 'v1', kind: 'Pod', namespace: '$id', name: 'web' },
  eventTime: TIME,
  type: 'Normal',
  reason: 'Scheduled',
  action: 'Binding',
  note: 'Assigned to n',
  reportingController: 'example.com/scheduler',
  reportingInstance: 'scheduler-1',
})
const { create, merge, list } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { series: { count: 2, lastObservedTime: TIME } }),
    ...each(create, {
      'has no time': { eventTime: undefined },
      'has no type': { type: undefined },
      'has a type of its own': { type: 'Error' },
      'has no reason and no action': { reason: undefined, action: undefined },
      'has no reporter': { reportingController: undefined, reportingInstance: undefined },
      'has an invalid reporter': { reportingController: 'my scheduler' },
      'has a long reason': { reason: 'r'.repeat(129) },
      'has a long note': { note: 'n'.repeat(1025) },
      'is about another namespace': { 'regarding.namespace': 'other' },
      'is about a node': { regarding: { kind: 'Node', name: 'n' } },
      'has a related object': { related: { kind: 'Node', name: 'n' } },
      'has a series of one': { series: { count: 1, lastObservedTime: TIME } },
      'has a series without a time': { series: { count: 2 } },
      'has deprecated fields': { deprecatedCount: 1, deprecatedSource: { component: 'a' } },
    }),
    ...each((edits: Edits) => [create(), merge(edits)], {
      'changes its note': { note: 'Other' },
      'changes its reason and type': { reason: 'Failed', type: 'Warning' },
      'changes its object': { 'regarding.name': 'db' },
    }),
    'is read in the core group': [create(), request('GET', '/api/v1/namespaces/$id/events/a')],
    'is listed by its object': [create(), list('?fieldSelector=regarding.name%3Dweb')],
    'is listed by a field of the core group': list('?fieldSelector=involvedObject.name%3Dweb'),
  },
}
