import { test } from 'tap'
import { concernsPodNetwork } from '../../../src/kube/network/pod-network/links.ts'
import type { Node } from '../../../src/kube/api/generated/core.ts'
import { SIMULATED_LABEL } from '../../../src/kube/api/objects/simulated.ts'
import type { NodeNetworkDeps } from '../../../src/kube/network/host/host-network-drift-monitor.ts'
import { parseClusterCidr, parseSubnet } from '../../../src/kube/network/subnets.ts'
import {
  peersOf,
  subnetWarnings,
  type PodNetworkPeer,
} from '../../../src/kube/network/pod-network/peers.ts'
import { runPodNetwork } from '../../../src/kube/network/pod-network/pod-network.ts'
import { pathCommands, pathsTo } from '../../../src/kube/network/pod-network/routes.ts'
import type { PodNetworkCarrier } from '../../../src/kube/network/pod-network/backends.ts'
import { SELF } from './self.ts'

const CLUSTER = parseClusterCidr('10.244.0.0/16')

function node(podCIDR: string | undefined, address?: string, labels = {}): Node {
  const addresses = address === undefined ? [] : [{ type: 'InternalIP', address }]
  return { metadata: { name: 'n', labels }, spec: { podCIDR }, status: { addresses } } as never
}

void test('the pod network routes only to real nodes with a valid address and pod CIDR', async (t) => {
  const nodes = [
    node('10.244.1.0/24', '10.243.0.11'),
    node('10.244.1.0/24', '10.243.0.19'),
    node('10.244.2.7/24', '10.243.0.12'),
    node('10.244.3.0/24'),
    node(undefined, '10.243.0.14'),
    node('10.244.5.0/24', '10.243.0.15', { [SIMULATED_LABEL]: 'true' }),
    node('0.0.0.0/0', '10.243.0.16'),
    node('fd00::/64', '10.243.0.17'),
    node('10.244.8.0/24', '10.243.0.18\nlink del eth0'),
  ]
  const peers = peersOf(nodes, SELF)
  t.strictSame(
    peers.map(({ address, hops }) => [address, hops[0]?.subnet.cidr]),
    [['10.243.0.12', '10.244.2.0/24']],
  )
})

void test("a node's pod CIDR outside the cluster's range or IP family gets a warning", async (t) => {
  const reasons = (cidr?: string) =>
    subnetWarnings(node(cidr), [CLUSTER]).map(({ reason }) => reason)
  t.strictSame([undefined, '10.244.1.0/24', '10.9.0.0/24', 'fd00::/64'].map(reasons), [
    [],
    [],
    ['PodCIDROutsideCluster'],
    ['UnsupportedIPFamily'],
  ])
})

void test('a change of nodes updates only the routes and FDB entries that differ', async (t) => {
  const peers = (...nodes: Node[]) => peersOf(nodes, SELF)
  const paths = (all: PodNetworkPeer[], carrier: PodNetworkCarrier) =>
    pathsTo(
      { ...SELF, backend: carrier },
      all.map((peer) => ({ peer, path: { carrier, mtu: 1500 }, open: [carrier] })),
    )
  const kept = node('10.244.2.0/24', '10.243.0.12')
  const before = peers(kept, node('10.244.3.0/24', '10.243.0.13'))
  const after = peers(kept, node('10.244.4.0/24', '10.243.0.14'))
  t.strictSame(pathCommands(paths(before, 'routes'), paths(after, 'routes')), {
    ip: [
      'route del 10.244.3.0/24 proto 107',
      'route replace 10.244.4.0/24 via 10.243.0.14 proto 107',
    ],
    bridge: [],
  })
  t.strictSame(pathCommands(paths(before, 'vxlan'), paths(after, 'vxlan')).bridge, [
    'fdb del 02:6b:0a:f3:00:0d dev keelson-vxlan',
    'fdb replace 02:6b:0a:f3:00:0e dst 10.243.0.14 dev keelson-vxlan',
  ])
})

void test('the IPv6 gateway in the VXLAN tunnel is link-local and has a neighbor entry', async (t) => {
  const hops = [{ subnet: parseSubnet('fd00:10:244:1::/64'), via: undefined }]
  const peer = { address: '10.243.0.12', hops } as never
  const plan = { peer, path: { carrier: 'vxlan', mtu: 1430 }, open: ['vxlan'] } as const
  const self = { ...SELF, backend: 'vxlan' } as const
  t.strictSame(pathCommands(pathsTo(self, []), pathsTo(self, [plan])).ip, [
    'neigh replace fe80::26b:af3:c lladdr 02:6b:0a:f3:00:0c dev keelson-vxlan',
    'route replace fd00:10:244:1::/64 via fe80::26b:af3:c dev keelson-vxlan onlink proto 107',
  ])
})

void test('the pod network rejects two cluster CIDRs of the same IP family', async (t) => {
  const options = { nodeName: 'n', nodeIps: [SELF.address], cniConfDir: t.testdir() }
  await t.rejects(
    runPodNetwork({} as NodeNetworkDeps, {
      ...options,
      stateDir: options.cniConfDir,
      backend: 'routes',
      clusterCidr: 'fd00::/48,fd01::/48',
    }),
    { message: 'the cluster CIDR fd00::/48,fd01::/48 has two ranges of one IP family' },
  )
})

void test("the renewal of the API's address does not make the agent check its pod network", (t) => {
  const eventOf = (options: string) => `[ADDR]2: eth0    inet 10.1.0.9/32 ${options} eth0`
  t.notOk(concernsPodNetwork(eventOf('metric 6443 scope global dynamic'), ['IPv4']))
  t.ok(concernsPodNetwork(eventOf('metric 100 scope global dynamic'), ['IPv4']), "DHCP's does")
  t.end()
})
