import { each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from '../core/fixtures.ts'

const apiVersion = 'networking.k8s.io/v1'
const steps = stepsFor({ apiVersion, kind: 'IngressClass', spec: { controller: 'example.com/a' } })
const { create, merge } = steps
const ingresses = stepsFor({
  apiVersion,
  kind: 'Ingress',
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
})
const PARAMETERS = { apiGroup: 'example.com', kind: 'Settings', name: 'a' }
const createDefault = create({
  'metadata.annotations': { 'ingressclass.kubernetes.io/is-default-class': 'true' },
})

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.parameters': PARAMETERS }),
    ...each((controller: string) => create({ 'spec.controller': controller }), {
      'has no controller': '',
      'has a controller without a domain': 'nginx',
      'has a controller with a space': 'example.com/my controller',
    }),
    'changes its controller': [create(), merge({ 'spec.controller': 'example.com/b' })],
    ...each((edits: Edits) => create({ 'spec.parameters': { ...PARAMETERS, ...edits } }), {
      'has parameters in a namespace': { scope: 'Namespace', namespace: 'ingress' },
      'has parameters that lack their namespace': { scope: 'Namespace' },
      'has cluster-wide parameters with a namespace': { namespace: 'ingress' },
      'has parameters of an unknown scope': { scope: 'Namespaced' },
      'has parameters without a kind': { kind: '' },
      'has parameters with a version in their group': { apiGroup: 'example.com/v1' },
    }),
    'is the default of an Ingress': [createDefault, SETTLE, ingresses.create()],
    'is not the default of an Ingress with the class annotation': [
      createDefault,
      SETTLE,
      ingresses.create({ 'metadata.annotations': { 'kubernetes.io/ingress.class': 'nginx' } }),
    ],
  },
}
