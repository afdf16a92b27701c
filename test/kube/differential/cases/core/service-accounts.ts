import { each, stepsFor, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'ServiceAccount' })
const { create, strategic, post } = steps
const token = (spec: object) =>
  post('/token', { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec })
const audiences = ['example.com']

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { automountServiceAccountToken: false }),
    ...each(create, {
      'has pull secrets': { imagePullSecrets: [{ name: 'registry' }] },
      'has a pull secret as a string': { imagePullSecrets: ['registry'] },
      'has a pull secret without a name': { imagePullSecrets: [{}] },
      'has secrets': { secrets: [{ name: 'a' }, { name: 'b' }] },
      'has a secret in another namespace': { secrets: [{ name: 'a', namespace: 'other' }] },
      'enforces mountable secrets': {
        'metadata.annotations': { 'kubernetes.io/enforce-mountable-secrets': 'true' },
      },
    }),
    'gains a secret and a pull secret': [
      create({ secrets: [{ name: 'a' }], imagePullSecrets: [{ name: 'a' }] }),
      strategic({ secrets: [{ name: 'b' }], imagePullSecrets: [{ name: 'b' }] }),
    ],
    'gets a token though missing': token({ audiences }),
    ...each((spec: object) => [create(), token({ audiences, ...spec })], {
      'gets a token': {},
      'gets a token for a day': { expirationSeconds: 86_400 },
      'gets a token for a minute': { expirationSeconds: 60 },
      'gets a token for a missing pod': {
        boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'a' },
      },
      'gets a token for a ConfigMap': {
        boundObjectRef: { apiVersion: 'v1', kind: 'ConfigMap', name: 'a' },
      },
    }),
  },
}
