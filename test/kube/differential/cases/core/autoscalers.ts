import { below, each, request, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
    maxReplicas: 5,
  },
})
const { create, update, path } = steps
const readV1 = request('GET', path.replace('/v2/', '/v1/'))
const UTILIZATION = { type: 'Utilization', averageUtilization: 60 }
const AVERAGE = { type: 'AverageValue', averageValue: '500Mi' }
const VALUE = { type: 'Value', value: '10k' }
const metric = { name: 'requests' }
const resource = (target: object, name = 'cpu') => ({
  type: 'Resource',
  resource: { name, target },
})
const external = (target: object) => ({ type: 'External', external: { metric, target } })
const describedObject = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'a' }
const METRICS = {
  'scales by CPU': resource(UTILIZATION),
  'scales by memory': resource(AVERAGE, 'memory'),
  'scales by a container': {
    type: 'ContainerResource',
    containerResource: { name: 'cpu', container: 'app', target: UTILIZATION },
  },
  'scales by a metric of its pods': { type: 'Pods', pods: { metric, target: AVERAGE } },
  'scales by an object': { type: 'Object', object: { metric, describedObject, target: VALUE } },
  'scales by an external metric': external(AVERAGE),
}
const POLICY = { type: 'Pods', value: 1, periodSeconds: 60 }
const STATUS = {
  currentReplicas: 2,
  desiredReplicas: 3,
  currentMetrics: [
    { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 90 } } },
  ],
  conditions: [{ type: 'AbleToScale', status: 'True', reason: 'SucceededRescale' }],
}

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.maxReplicas': 9 }),
    ...each((edits: Edits) => create(below('spec', edits)), {
      'has no maximum': { maxReplicas: undefined },
      'has a minimum above its maximum': { minReplicas: 6 },
      'scales to zero': { minReplicas: 0 },
      'has no target': { scaleTargetRef: undefined },
      'has a target without an apiVersion': { 'scaleTargetRef.apiVersion': undefined },
      'has a target with a slash in its name': { 'scaleTargetRef.name': 'deploy/a' },
      'has three metrics': { metrics: Object.values(METRICS).slice(0, 3) },
    }),
    ...each((one: object) => [create({ 'spec.metrics': [one] }), readV1], METRICS),
    ...each((one: object) => create({ 'spec.metrics': [one] }), {
      'has a metric without a type': { ...resource(UTILIZATION), type: undefined },
      'has a metric of an unknown type': { ...resource(UTILIZATION), type: 'CPU' },
      'has a metric of the wrong type': { ...resource(UTILIZATION), type: 'Pods' },
      'has a metric with two sources': { ...external(VALUE), ...resource(UTILIZATION) },
      'has a metric of v2beta1': { type: 'Resource', resource: { targetAverageUtilization: 60 } },
      'has a target without a type': resource({ averageUtilization: 60 }),
      'has a target of an unknown type': resource({ ...UTILIZATION, type: 'Percent' }),
      'has a target without an amount': resource({ type: 'Utilization' }),
      'has a target with two amounts': resource({ ...AVERAGE, ...UTILIZATION }),
      'has a target of zero': resource({ ...UTILIZATION, averageUtilization: 0 }),
      'has an external target of zero': external({ ...VALUE, value: '0' }),
      'has an external target with two amounts': external({ ...AVERAGE, ...VALUE }),
      'has an external utilization': external(UTILIZATION),
      'has a total as the target of its pods': { type: 'Pods', pods: { metric, target: VALUE } },
      'has a container metric without a container': {
        type: 'ContainerResource',
        containerResource: { name: 'cpu', target: UTILIZATION },
      },
    }),
    ...each((scaleDown: object) => create({ 'spec.behavior': { scaleDown } }), {
      'waits before it scales down': { stabilizationWindowSeconds: 600 },
      'waits for two hours': { stabilizationWindowSeconds: 7200 },
      'never scales down': { selectPolicy: 'Disabled' },
      'selects an unknown policy': { selectPolicy: 'Average' },
      'has a policy': { policies: [POLICY] },
      'has a policy of an unknown type': { policies: [{ ...POLICY, type: 'Replicas' }] },
      'has a policy without a period': { policies: [{ ...POLICY, periodSeconds: undefined }] },
      'has a policy of zero pods': { policies: [{ ...POLICY, value: 0 }] },
    }),
    'has a behavior and is read as v1': [
      create({ 'spec.behavior.scaleUp.policies': [POLICY] }),
      readV1,
    ],
    'reports its status': [create(), update({ status: STATUS }, '/status'), readV1],
    'reports negative replicas': [create(), update({ 'status.desiredReplicas': -1 }, '/status')],
  },
  known: { 'Kubernetes 1.37 reports a missing maxReplicas as required.': ['has no maximum'] },
}
