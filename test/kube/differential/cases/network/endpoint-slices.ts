import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { HTTP } from './fixtures.ts'

const endpoints = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ addresses: [`203.0.113.${at + 1}`] }))
const steps = stepsFor({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  addressType: 'IPv4',
  endpoints: endpoints(1),
  ports: [HTTP],
})
const { create, update } = steps
const typed = (addressType: string, address: string): Edits => ({
  addressType,
  'endpoints.0.addresses': [address],
})

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'endpoints.0.conditions.ready': false }),
    ...each(create, {
      'has no address type': { addressType: undefined },
      'has an unknown address type': { addressType: 'IP' },
      'has IPv6 addresses': typed('IPv6', '2001:db8::1'),
      'has an IPv6 address in a long form': typed('IPv6', '2001:DB8:0:0::1'),
      'has an address of the other family': typed('IPv4', '2001:db8::1'),
      'has a host name as an IPv4 address': typed('IPv4', 'db.example.com'),
      'has a loopback address': typed('IPv4', '127.0.0.1'),
      'has domain names': typed('FQDN', 'db.example.com'),
      'has a domain name of one label': typed('FQDN', 'db'),
      'is empty': { endpoints: undefined, ports: undefined },
      'has five endpoints': { endpoints: endpoints(5) },
      'has a port without a number': { ports: [{ name: 'all' }] },
      'has port 70000': { 'ports.0.port': 70_000 },
      'has two unnamed ports': { ports: [{ port: 80 }, { port: 443 }] },
      'has an invalid port name': { 'ports.0.name': 'Web' },
      'has an unknown protocol': { 'ports.0.protocol': 'HTTP' },
    }),
    ...each((edits: Edits) => create(below('endpoints.0', edits)), {
      'has an endpoint without addresses': { addresses: [] },
      'has a terminating endpoint': { conditions: { serving: true, terminating: true } },
      'places its endpoint': { nodeName: 'n', zone: 'eu-1a', hostname: 'web-0' },
      'has an invalid node name': { nodeName: 'Node_1' },
      'has an invalid host name': { hostname: 'a.b' },
      'has hints': { hints: { forZones: [{ name: 'EU_1a' }], forNodes: [{ name: 'n' }] } },
      'repeats a hint': { hints: { forZones: [{ name: 'a' }, { name: 'a' }] } },
      'has the deprecated topology': { deprecatedTopology: { rack: 'a' } },
    }),
    'changes its address type': [create(), update(typed('IPv6', '2001:db8::1'))],
  },
}
