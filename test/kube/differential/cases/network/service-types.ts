import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { BALANCERS, HTTP, SERVICE } from './fixtures.ts'

const { create, update, replace, merge, apply } = stepsFor(SERVICE)
const typed =
  (type: string) =>
  (edits: Edits = {}) =>
    create(below('spec', { type, ...edits }))
const nodePort = typed('NodePort')
const balancer = typed('LoadBalancer')
const external = (edits: Edits = {}) =>
  typed('ExternalName')({ externalName: 'db.example.com', selector: undefined, ...edits })
const change = (edits: Edits) => merge(below('spec', edits))
const report = (ingress: object) => update({ 'status.loadBalancer.ingress': [ingress] }, '/status')
const LOCAL = { externalTrafficPolicy: 'Local' }
const CLASS = { loadBalancerClass: 'example.com/lb' }
const RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges'

export const suite: Suite = {
  cases: {
    ...each(nodePort, {
      'gets a node port': {},
      'asks for a node port': { 'ports.0.nodePort': 30_020 },
      'asks for a node port out of range': { 'ports.0.nodePort': 8080 },
      'asks for node port 70000': { 'ports.0.nodePort': 70_000 },
      'asks for one node port twice': {
        ports: [
          { ...HTTP, nodePort: 30_021 },
          { name: 'b', port: 81, nodePort: 30_021 },
        ],
      },
      'shares a node port between protocols': {
        ports: [
          { ...HTTP, nodePort: 30_022 },
          { name: 'b', port: 80, protocol: 'UDP', nodePort: 30_022 },
        ],
      },
      'is a headless NodePort': { clusterIP: 'None' },
      'keeps external traffic local': LOCAL,
      'has an unknown external policy': { externalTrafficPolicy: 'local' },
      'has a health check port as a NodePort': { ...LOCAL, healthCheckNodePort: 30_023 },
      'has a class as a NodePort': CLASS,
      'has source ranges as a NodePort': { loadBalancerSourceRanges: ['203.0.113.0/24'] },
      'declines node ports as a NodePort': { allocateLoadBalancerNodePorts: false },
    }),
    ...each(balancer, {
      'is a load balancer': {},
      'is a headless load balancer': { clusterIP: 'None' },
      'balances without node ports': { allocateLoadBalancerNodePorts: false },
      'gets a health check port': LOCAL,
      'asks for a health check port': { ...LOCAL, healthCheckNodePort: 30_024 },
      'asks for a health check port out of range': { ...LOCAL, healthCheckNodePort: 8080 },
      'asks for a balancer address': { loadBalancerIP: '203.0.113.1' },
      'asks for a malformed balancer address': { loadBalancerIP: 'auto' },
      'has a class': CLASS,
      'has an invalid class': { loadBalancerClass: 'my class' },
      'has source ranges': { loadBalancerSourceRanges: ['203.0.113.0/24', '2001:db8::/64'] },
      'has a source range without a length': { loadBalancerSourceRanges: ['203.0.113.1'] },
      'has a source range with host bits': { loadBalancerSourceRanges: ['203.0.113.1/24'] },
      'balances two protocols': { 'ports.1': { name: 'b', port: 53, protocol: 'UDP' } },
    }),
    'has malformed source ranges in an annotation': create({
      'spec.type': 'LoadBalancer',
      'metadata.annotations': { [RANGES]: '203.0.113.0/24, office' },
    }),
    ...each(external, {
      'is an external name': { ports: undefined },
      'is an external name with ports': {},
      'is an external name with a final dot': { externalName: 'example.com.' },
      'lacks its external name': { externalName: undefined },
      'has a URL as its external name': { externalName: 'https://example.com' },
      'is an external name with an address': { clusterIP: '10.0.0.8' },
      'is a headless external name': { clusterIP: 'None' },
      'is an external name with families': { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' },
      'is an external name with external addresses': { externalIPs: ['203.0.113.1'] },
      'is an external name with an internal policy': { internalTrafficPolicy: 'Cluster' },
    }),
    'asks for a node port that is taken': [
      nodePort({ 'ports.0.nodePort': 30_025 }),
      create({ 'metadata.name': 'b', 'spec.type': 'NodePort', 'spec.ports.0.nodePort': 30_025 }),
    ],
    'gets a node port in a dry run': create({ 'spec.type': 'NodePort' }, '?dryRun=All'),
    'changes its node port': [nodePort(), update({ 'spec.ports.0.nodePort': 30_026 })],
    'keeps its node port when replaced': [nodePort(), replace({ 'spec.type': 'NodePort' })],
    'becomes a NodePort': [create(), change({ type: 'NodePort' })],
    'becomes a load balancer': [create(), change({ type: 'LoadBalancer' })],
    'becomes an external name': [create(), change({ type: 'ExternalName', externalName: 'a.b' })],
    'stops being a NodePort': [nodePort(), change({ type: 'ClusterIP' })],
    'stops being a NodePort by apply': [apply({ 'spec.type': 'NodePort' }), apply()],
    'stops being an external name': [external(), change({ type: 'ClusterIP', externalName: null })],
    'stops being a load balancer': [
      balancer({ ...LOCAL, ...CLASS }),
      report({ ip: '203.0.113.1' }),
      change({ type: 'ClusterIP' }),
    ],
    'goes from headless to NodePort': [
      create({ 'spec.clusterIP': 'None' }),
      change({ type: 'NodePort' }),
    ],
    'changes its class': [balancer(CLASS), change({ loadBalancerClass: 'example.com/other' })],
    'gains a class': [balancer(), change(CLASS)],
    'gains a health check port': [balancer(), change(LOCAL)],
    'loses its health check port': [balancer(LOCAL), change({ externalTrafficPolicy: 'Cluster' })],
    'changes its health check port': [balancer(LOCAL), change({ healthCheckNodePort: 30_027 })],
    ...each((ingress: object) => [balancer(), report(ingress)], {
      ...BALANCERS,
      'reports a proxy': { ip: '203.0.113.1', ipMode: 'Proxy' },
      'reports an unknown mode': { ip: '203.0.113.1', ipMode: 'NAT' },
      'reports a mode without an address': { hostname: 'lb.example.com', ipMode: 'VIP' },
    }),
    'reports an address without the type': [create(), report({ ip: '203.0.113.1' })],
  },
  known: {
    'Keelson validates before it allocates, and reports a duplicate.': [
      'asks for one node port twice',
    ],
  },
}
