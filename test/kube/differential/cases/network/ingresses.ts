import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { BALANCERS } from './fixtures.ts'

const BACKEND = { service: { name: 'web', port: { number: 80 } } }
const BUCKET = { apiGroup: 'example.com', kind: 'Bucket', name: 'assets' }
const rule = (host: string) => ({
  host,
  http: { paths: [{ path: '/', pathType: 'Prefix', backend: BACKEND }] },
})
const steps = stepsFor({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  spec: { rules: [rule('example.com')] },
})
const { create, update, merge } = steps
const PATH = 'spec.rules.0.http.paths.0'
const OLD_CLASS = { 'metadata.annotations': { 'kubernetes.io/ingress.class': 'nginx' } }
const report = (ingress: object) => update({ 'status.loadBalancer.ingress': [ingress] }, '/status')

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.rules.0.host': 'www.example.com' }),
    ...each((host: string) => create({ 'spec.rules.0.host': host }), {
      'has no host': '',
      'has a wildcard host': '*.example.com',
      'has a star as its host': '*',
      'has a wildcard inside its host': 'www.*.example.com',
      'has an address as its host': '203.0.113.1',
      'has a port in its host': 'example.com:8080',
      'has a URL as its host': 'https://example.com',
      'has a host in upper case': 'Example.com',
    }),
    ...each((edits: Edits) => create(below(PATH, edits)), {
      'has no path type': { pathType: undefined },
      'has an unknown path type': { pathType: 'Regex' },
      'has an exact path': { pathType: 'Exact', path: '/login' },
      'has a relative path': { path: 'api' },
      'has no path': { path: undefined },
      'has a double slash': { path: '/api//v1' },
      'has a pattern': { pathType: 'ImplementationSpecific', path: '/api(/|$)(.*)' },
      'leaves the path to the controller': { pathType: 'ImplementationSpecific', path: undefined },
      'has no backend': { backend: undefined },
      'has a backend of v1beta1': { backend: { serviceName: 'web', servicePort: 80 } },
    }),
    ...each((edits: Edits) => create(below(`${PATH}.backend`, edits)), {
      'names its port': { 'service.port': { name: 'http' } },
      'names and numbers its port': { 'service.port.name': 'http' },
      'has no port': { 'service.port': undefined },
      'has a number as its port name': { 'service.port': { name: '80' } },
      'has port 70000': { 'service.port.number': 70_000 },
      'has no service name': { 'service.name': undefined },
      'has a service in another namespace': { 'service.name': 'web.prod' },
      'has a resource as its backend': { service: undefined, resource: BUCKET },
      'has a resource without a kind': { service: undefined, resource: { name: 'assets' } },
      'has both a service and a resource': { resource: BUCKET },
    }),
    ...each(create, {
      'has no spec': { spec: undefined },
      'has only a default backend': { spec: { defaultBackend: BACKEND } },
      'has a rule without http': { 'spec.rules.0.http': undefined },
      'has a rule without paths': { 'spec.rules.0.http.paths': [] },
      'has five hosts': { 'spec.rules': ['a', 'b', 'c', 'd', 'e'].map(rule) },
      'has TLS': { 'spec.tls': [{ hosts: ['example.com', '*.example.com'], secretName: 'tls' }] },
      'has TLS with the default certificate': { 'spec.tls': [{}] },
      'has an invalid TLS host': { 'spec.tls': [{ hosts: ['Example.com', ''] }] },
      'has a TLS secret in another namespace': { 'spec.tls': [{ secretName: 'prod/tls' }] },
      'has a class': { 'spec.ingressClassName': 'nginx' },
      'has an invalid class': { 'spec.ingressClassName': 'Nginx' },
      'has an empty class': { 'spec.ingressClassName': '' },
      'has the class annotation': OLD_CLASS,
      'has the same class twice': { ...OLD_CLASS, 'spec.ingressClassName': 'nginx' },
      'has two classes': { ...OLD_CLASS, 'spec.ingressClassName': 'traefik' },
    }),
    'gains a second class': [create(OLD_CLASS), merge({ 'spec.ingressClassName': 'traefik' })],
    ...each((ingress: object) => [create(), report(ingress)], BALANCERS),
  },
}
