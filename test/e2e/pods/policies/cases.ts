// Policies, each with what Kubernetes' documentation says that it does. The pods are a and b in
// each of the namespaces x, y and z. The port `web` is TCP 80 in each a, and TCP 81 in each b.
import { ADDRESS_BITS, familyOf } from '../../../../src/base/net/addresses.ts'
import type { NetworkPolicySpec } from '../../../../src/kube/api/generated/networking.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'

/** A connection between two pods, such as `x/a`, to a port, such as `TCP/80`. */
export interface Flow {
  readonly from: string
  readonly to: string
  readonly port: string
}

/** Policies by namespace, and the connections between different pods that they deny. */
export interface Case {
  readonly title: string
  readonly policies: Readonly<Record<string, readonly Draft<NetworkPolicySpec>[]>>
  readonly denies: (flow: Flow) => boolean
}

type Spec = Draft<NetworkPolicySpec>
type Ingress = NonNullable<Spec['ingress']>
type Egress = NonNullable<Spec['egress']>

const named = (name: string) => ({ matchLabels: { pod: name } })
export const pod = (name: string) => ({ podSelector: named(name) })
export const space = (name: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
})
export const intoA = (...ingress: Ingress): Spec => ({ ...pod('a'), ingress })
export const outOfA = (...egress: Egress): Spec => ({
  ...pod('a'),
  egress,
  policyTypes: ['Egress'],
})
export const DENY_ALL: Spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] }

const isIn = (namespace: string, name: string): boolean => name.startsWith(namespace)
const isWeb = ({ to, port }: Flow): boolean => port === (to.endsWith('a') ? 'TCP/80' : 'TCP/81')

/** A case in which x/a accepts only some connections. */
function ingress(title: string, rules: Ingress, allows: (flow: Flow) => boolean): Case {
  const denies = (flow: Flow): boolean => flow.to === 'x/a' && !allows(flow)
  return { title: `ingress ${title}`, policies: { x: [intoA(...rules)] }, denies }
}

/** A case in which x/a opens only some connections. */
function egress(title: string, rules: Egress, allows: (flow: Flow) => boolean): Case {
  const denies = (flow: Flow): boolean => flow.from === 'x/a' && !allows(flow)
  return { title: `egress ${title}`, policies: { x: [outOfA(...rules)] }, denies }
}

/** All cases. `ipsOf` gives the addresses of a pod. */
export function casesFor(ipsOf: (pod: string) => readonly string[]): Case[] {
  const allBut = (...pods: string[]) =>
    (['IPv4', 'IPv6'] as const).map((family) => {
      const ips = pods.flatMap(ipsOf).filter((ip) => familyOf(ip) === family)
      const except = ips.map((ip) => `${ip}/${ADDRESS_BITS[family]}`)
      return { ipBlock: { cidr: family === 'IPv6' ? '::/0' : '0.0.0.0/0', except } }
    })
  const notY = {
    matchExpressions: [
      { key: 'kubernetes.io/metadata.name', operator: 'NotIn' as const, values: ['y'] },
    ],
  }
  return [
    ingress('from nowhere', [], () => false),
    ingress('from anywhere', [{}], () => true),
    ingress('from a pod', [{ from: [pod('b')] }], ({ from }) => from === 'x/b'),
    ingress('from a namespace', [{ from: [space('y')] }], ({ from }) => isIn('y', from)),
    ingress('by NotIn', [{ from: [{ namespaceSelector: notY }] }], (f) => !isIn('y', f.from)),
    ingress('from pod and namespace', [{ from: [{ ...space('y'), ...pod('b') }] }], (flow) => {
      return flow.from === 'y/b'
    }),
    ingress('from pod or namespace', [{ from: [space('y'), pod('b')] }], ({ from }) => {
      return from === 'x/b' || isIn('y', from)
    }),
    ingress('from a block', [{ from: allBut('y/a', 'z/a') }], ({ from }) => from.endsWith('b')),
    ingress('on a port', [{ ports: [{ port: 81 }] }], ({ port }) => port === 'TCP/81'),
    ingress('on all of UDP', [{ ports: [{ protocol: 'UDP' }] }], (f) => f.port.startsWith('UDP')),
    ingress('on SCTP', [{ ports: [{ protocol: 'SCTP', port: 80 }] }], () => false),
    ingress('on a range', [{ ports: [{ protocol: 'UDP', port: 70, endPort: 80 }] }], (flow) => {
      return flow.port === 'UDP/80'
    }),
    egress('to nowhere', [], () => false),
    egress('to a pod', [{ to: [pod('b')] }], ({ to }) => to === 'x/b'),
    egress('to a port of a namespace', [{ to: [space('z')], ports: [{ port: 80 }] }], (flow) => {
      return isIn('z', flow.to) && flow.port === 'TCP/80'
    }),
    egress('to a block', [{ to: allBut('y/a', 'z/a') }], ({ to }) => to.endsWith('b')),
    egress('to a named port', [{ ports: [{ port: 'web' }] }], isWeb),
    egress('to a name of another protocol', [{ ports: [{ port: 'web', protocol: 'UDP' }] }], () => {
      return false
    }),
    egress('to a range', [{ ports: [{ port: 81, endPort: 90 }] }], (f) => f.port === 'TCP/81'),
    ...combinedCases(),
  ]
}

function combinedCases(): Case[] {
  const fromY = { from: [space('y')], ports: [{ port: 80 }] }
  return [
    {
      title: 'a named port is resolved in each selected pod',
      policies: { y: [{ podSelector: {}, ingress: [{ ports: [{ port: 'web' }] }] }] },
      denies: (flow) => isIn('y', flow.to) && !isWeb(flow),
    },
    {
      title: 'a namespace is closed in both directions',
      policies: { z: [DENY_ALL] },
      denies: ({ from, to }) => isIn('z', from) || isIn('z', to),
    },
    {
      title: 'policies add up',
      policies: { x: [intoA(), intoA(fromY), intoA({ from: [space('z')] })] },
      denies: ({ from, to, port }) =>
        to === 'x/a' && !isIn('z', from) && !(isIn('y', from) && port === 'TCP/80'),
    },
    {
      title: 'both ends must agree',
      policies: { x: [intoA(fromY)], y: [outOfA({ ports: [{ port: 81 }] })] },
      denies: ({ from, to, port }) =>
        (from === 'y/a' && port !== 'TCP/81') ||
        (to === 'x/a' && !(from === 'y/b' && port === 'TCP/80')),
    },
    {
      title: 'rules outside policyTypes are ignored',
      policies: { x: [{ ...outOfA({ to: [pod('b')] }), ingress: [fromY] }] },
      denies: ({ from, to }) => from === 'x/a' && to !== 'x/b',
    },
    {
      title: 'egress rules without policyTypes isolate ingress too',
      policies: { x: [{ ...pod('a'), egress: [{}] }] },
      denies: ({ to }) => to === 'x/a',
    },
  ]
}
