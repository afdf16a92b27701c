import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { HTTP } from './fixtures.ts'

const addresses = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ ip: `203.0.113.${count - at}` }))
const SUBSET = { addresses: addresses(1), ports: [HTTP] }
const steps = stepsFor({ apiVersion: 'v1', kind: 'Endpoints', subsets: [SUBSET] })
const { create } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'subsets.0.addresses.0.ip': '203.0.113.2' }),
    'has no subsets': create({ subsets: undefined }),
    'has two subsets': create({ 'subsets.1': { addresses: addresses(2), ports: [{ port: 53 }] } }),
    ...each((edits: Edits) => create(below('subsets.0', edits)), {
      'has five addresses': { addresses: addresses(5) },
      'has no addresses': { addresses: undefined },
      'has only addresses that are not ready': { addresses: [], notReadyAddresses: addresses(2) },
      'has no ports': { ports: undefined },
      'has two unnamed ports': { ports: [{ port: 80 }, { port: 443 }] },
      'has no port number': { 'ports.0.port': undefined },
      'has an unknown protocol': { 'ports.0.protocol': 'HTTP' },
      'has an invalid port name': { 'ports.0.name': 'Web' },
    }),
    ...each((edits: Edits) => create(below('subsets.0.addresses.0', edits)), {
      'has an IPv6 address': { ip: '2001:db8::1' },
      'has an IPv6 address in a long form': { ip: '2001:DB8:0:0::1' },
      'has an address with leading zeros': { ip: '203.0.113.001' },
      'has a host name as its address': { ip: 'db.example.com' },
      'has an empty address': { ip: '' },
      'has a loopback address': { ip: '127.0.0.1' },
      'has the unspecified address': { ip: '0.0.0.0' },
      'names its pod': { hostname: 'a', nodeName: 'n', targetRef: { kind: 'Pod', name: 'a' } },
      'has a host name with dots': { hostname: 'db.example.com' },
      'has an invalid node name': { nodeName: 'Node_1' },
    }),
  },
}
