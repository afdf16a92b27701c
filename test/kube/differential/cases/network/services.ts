import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { LABELS, lifeCycle } from '../workloads/templates.ts'
import { HTTP, SERVICE } from './fixtures.ts'

const steps = stepsFor(SERVICE)
const { create, update, merge, strategic, apply, list } = steps
const DNS = { name: 'dns', port: 53 }
const spec = (edits: Edits) => create(below('spec', edits))

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.selector.app': 'db' }),
    'has no spec': create({ spec: undefined }),
    ...each((edits: Edits) => create(below('spec.ports.0', edits)), {
      'targets another port': { targetPort: 8080 },
      'targets a named port': { targetPort: 'http' },
      'targets a quoted number': { targetPort: '8080' },
      'targets a long name': { targetPort: 'prometheus-metrics' },
      'targets a name with an underscore': { targetPort: 'http_alt' },
      'targets port 70000': { targetPort: 70_000 },
      'has no port number': { port: undefined },
      'has port 65536': { port: 65_536 },
      'has a port name in upper case': { name: 'HTTP' },
      'speaks SCTP': { protocol: 'SCTP' },
      'speaks tcp in lower case': { protocol: 'tcp' },
      'names HTTP as its protocol': { protocol: 'HTTP' },
      'has an application protocol': { appProtocol: 'kubernetes.io/h2c' },
      'has an invalid application protocol': { appProtocol: 'h2 c' },
      'has a node port without the type': { nodePort: 30_010 },
    }),
    ...each(spec, {
      'has no ports': { ports: [] },
      'has two named ports': { ports: [HTTP, DNS] },
      'has two unnamed ports': { ports: [{ port: 80 }, { port: 443 }] },
      'repeats a port name': { ports: [HTTP, { ...HTTP, port: 81 }] },
      'repeats a port number': { ports: [HTTP, { ...HTTP, name: 'web' }] },
      'has one number for two protocols': { ports: [DNS, { ...DNS, name: 'u', protocol: 'UDP' }] },
      'has no selector': { selector: undefined },
      'has an invalid selector': { selector: { 'a b': 'c d' } },
      'has a selector with matchLabels': { selector: { matchLabels: LABELS } },
      'has an unknown type': { type: 'Headless' },
      'is headless': { clusterIP: 'None' },
      'is headless without ports': { clusterIP: 'None', ports: undefined },
      'is headless without a selector': { clusterIP: 'None', selector: undefined },
      'is headless in lower case': { clusterIP: 'none' },
      'is headless with affinity': { clusterIP: 'None', sessionAffinity: 'ClientIP' },
      'is headless with external addresses': { clusterIP: 'None', externalIPs: ['203.0.113.1'] },
      'publishes addresses that are not ready': { publishNotReadyAddresses: true },
      'asks for an address': { clusterIP: '10.0.0.10' },
      'asks for an address out of range': { clusterIP: '203.0.113.1' },
      'asks for a malformed address': { clusterIP: '10.0.0' },
      'has an empty address': { clusterIP: '' },
      'has only clusterIPs': { clusterIPs: ['10.0.0.11'] },
      'has clusterIPs that differ': { clusterIP: '10.0.0.12', clusterIPs: ['10.0.0.13'] },
      'prefers two families': { ipFamilyPolicy: 'PreferDualStack' },
      'requires two families': { ipFamilyPolicy: 'RequireDualStack' },
      'has an unknown family policy': { ipFamilyPolicy: 'DualStack' },
      'asks for IPv6': { ipFamilies: ['IPv6'] },
      'asks for two families without a policy': { ipFamilies: ['IPv4', 'IPv6'] },
      'asks for an unknown family': { ipFamilies: ['ipv4'] },
      'has affinity': { sessionAffinity: 'ClientIP' },
      'has an unknown affinity': { sessionAffinity: 'Cookie' },
      'has affinity with empty settings': {
        sessionAffinity: 'ClientIP',
        sessionAffinityConfig: {},
      },
      'has affinity for two days': {
        sessionAffinity: 'ClientIP',
        'sessionAffinityConfig.clientIP.timeoutSeconds': 172_800,
      },
      'has a timeout without affinity': { 'sessionAffinityConfig.clientIP.timeoutSeconds': 60 },
      'has an external address': { externalIPs: ['203.0.113.1'] },
      'has a host name as an external address': { externalIPs: ['example.com'] },
      'has loopback as an external address': { externalIPs: ['127.0.0.1'] },
      'keeps internal traffic local': { internalTrafficPolicy: 'Local' },
      'has an unknown internal policy': { internalTrafficPolicy: 'Node' },
      'has an external policy without the type': { externalTrafficPolicy: 'Local' },
      'prefers close endpoints': { trafficDistribution: 'PreferClose' },
      'prefers the same node': { trafficDistribution: 'PreferSameNode' },
      'has an unknown distribution': { trafficDistribution: 'Random' },
      'has an external name without the type': { externalName: 'example.com' },
    }),
    'has a name that starts with a digit': create({ 'metadata.name': '1web' }),
    'has the old topology annotation': create({
      'metadata.annotations': { 'service.kubernetes.io/topology-aware-hints': 'auto' },
    }),
    'has topology annotations that differ': create({
      'metadata.annotations': {
        'service.kubernetes.io/topology-aware-hints': 'auto',
        'service.kubernetes.io/topology-mode': 'Disabled',
      },
    }),
    'asks for an address that is taken': [
      spec({ clusterIP: '10.0.0.14' }),
      create({ 'metadata.name': 'b', 'spec.clusterIP': '10.0.0.14' }),
    ],
    'changes its address': [
      spec({ clusterIP: '10.0.0.15' }),
      merge({ 'spec.clusterIP': '10.0.0.9' }),
    ],
    'becomes headless': [create(), merge({ 'spec.clusterIP': 'None' })],
    'stops being headless': [spec({ clusterIP: 'None' }), update({ 'spec.clusterIP': '' })],
    'loses its affinity': [
      spec({ sessionAffinity: 'ClientIP' }),
      merge({ 'spec.sessionAffinity': 'None' }),
    ],
    'gains a port by a strategic patch': [create(), strategic({ 'spec.ports': [DNS] })],
    'changes its port by a strategic patch': [create(), strategic({ 'spec.ports.0.port': 81 })],
    'changes its port by apply': [apply(), apply({ 'spec.ports.0.port': 81 })],
    'is listed by type': [create(), list('?fieldSelector=spec.type%3DClusterIP')],
  },
  known: {
    'Kubernetes 1.37 warns that the field or value is deprecated.': [
      'has an external address',
      'prefers close endpoints',
    ],
  },
}
