import { each, request, stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const TIME = '2025-01-01T00:00:00Z'
const steps = stepsFor({
  apiVersion: 'v1',
  kind: 'Event',
  involvedObject: { apiVersion: 'v1', kind: 'Pod', namespace: '$id', name: 'web' },
  type: 'Normal',
  reason: 'Pulled',
  message: 'Image pulled',
  source: { component: 'kubelet', host: 'n' },
  firstTimestamp: TIME,
  lastTimestamp: TIME,
  count: 1,
})
const { create, strategic, list } = steps
const TIMED = { eventTime: '2025-01-01T00:00:00.000001Z' }
const REPORTED = { ...TIMED, reportingComponent: 'a', reportingInstance: 'b', action: 'Pull' }

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { count: 2 }),
    ...each(create, {
      'is about nothing': { involvedObject: undefined },
      'is about another namespace': { 'involvedObject.namespace': 'other' },
      'is about a node': { involvedObject: { kind: 'Node', name: 'n' } },
      'is about a container': { 'involvedObject.fieldPath': 'spec.containers{app}' },
      'has a type of its own': { type: 'Error' },
      'has no times': { firstTimestamp: undefined, lastTimestamp: undefined, count: undefined },
      'has a long message': { message: 'm'.repeat(1025) },
      'has a name with a colon': { 'metadata.name': 'system:web.17a' },
      'has an event time and no reporter': TIMED,
      'has an event time and a reporter': REPORTED,
      'has an event time and a long message': { ...REPORTED, message: 'm'.repeat(1025) },
      'has an event time in seconds': { ...REPORTED, eventTime: TIME },
    }),
    'happens again': [create(), strategic({ count: 2, message: 'Again' })],
    'is read in the other group': [
      create(),
      request('GET', '/apis/events.k8s.io/v1/namespaces/$id/events/a'),
    ],
    ...each((selector: string) => [create(), list(`?fieldSelector=${selector}`)], {
      'is listed by its object': 'involvedObject.kind%3DPod,involvedObject.name%3Dweb',
      'is listed by type': 'type%3DWarning',
      'is listed by source': 'source%3Dkubelet',
      'is listed by message': 'message%3Da',
    }),
  },
}
