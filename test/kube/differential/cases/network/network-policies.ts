import { below, each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { LABELS, lifeCycle } from '../workloads/templates.ts'

const PODS = { podSelector: { matchLabels: LABELS } }
const steps = stepsFor({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', spec: PODS })
const { create, merge } = steps
const block = (cidr: string, ...except: string[]) => ({ ipBlock: { cidr, except } })

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.ingress': [{ from: [PODS] }] }),
    'has no spec': create({ spec: undefined }),
    ...each((edits: Edits) => create(below('spec', edits)), {
      'denies everything': { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
      'allows all ingress': { ingress: [{}] },
      'has egress rules only': { egress: [{ to: [PODS] }] },
      'has an empty list of egress rules': { egress: [] },
      'has a type in lower case': { policyTypes: ['ingress'] },
      'has three types': { policyTypes: ['Ingress', 'Egress', 'Ingress'] },
      'selects by an expression': {
        podSelector: { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['a', 'b'] }] },
      },
      'selects without matchLabels': { podSelector: LABELS },
      'selects by an invalid label': { 'podSelector.matchLabels.app': '*' },
    }),
    ...each((peer: object) => create({ 'spec.ingress': [{ from: [peer] }] }), {
      'has an empty peer': {},
      'allows all namespaces': { namespaceSelector: {} },
      'allows pods of a namespace': { ...PODS, namespaceSelector: { matchLabels: { team: 'a' } } },
      'allows a block with an exception': block('0.0.0.0/0', '203.0.113.0/24'),
      'allows an IPv6 block': block('2001:db8::/32'),
      'allows a block and pods in one peer': { ...PODS, ...block('203.0.113.0/24') },
      'allows a block without a length': block('203.0.113.1'),
      'allows a block with host bits': block('203.0.113.1/24'),
      'allows an empty block': { ipBlock: {} },
      'has an exception outside its block': block('203.0.113.0/25', '203.0.113.128/26'),
      'has its block as an exception': block('203.0.113.0/24', '203.0.113.0/24'),
      'has an exception without a length': block('203.0.113.0/24', '203.0.113.1'),
    }),
    ...each((port: object) => create({ 'spec.egress': [{ ports: [port] }] }), {
      'allows a port': { port: 443 },
      'allows a protocol': { protocol: 'UDP' },
      'allows ICMP': { protocol: 'ICMP' },
      'allows a named port': { port: 'https' },
      'allows a quoted port': { port: '443' },
      'allows port 0': { port: 0 },
      'allows a range': { port: 8000, endPort: 9000 },
      'allows a reversed range': { port: 9000, endPort: 8000 },
      'allows a range up to 70000': { port: 1, endPort: 70_000 },
      'allows a range from a name': { port: 'https', endPort: 9000 },
      'allows a range without a start': { endPort: 9000 },
    }),
    'gains egress rules': [create(), merge({ 'spec.egress': [{}] })],
  },
}
