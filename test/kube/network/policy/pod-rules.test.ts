import { BlockList } from 'node:net'
import { test } from 'tap'
import { parseIpv4 } from '../../../../src/base/net/addresses.ts'
import { seededRandom } from '../../../../src/base/index.ts'
import type { Pod } from '../../../../src/kube/api/generated/core.ts'
import type {
  NetworkPolicy,
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../../src/kube/api/generated/networking.ts'
import { selectorMatches } from '../../../../src/kube/api/objects/selectors.ts'
import { filterSteps } from '../../../../src/kube/network/policy/filter-table.ts'
import { guardSteps } from '../../../../src/kube/network/policy/guard-table.ts'
import type {
  NetworkPolicyDirection,
  PodNetworkPolicyRules,
  NetworkPolicyInputs,
} from '../../../../src/kube/network/policy/model.ts'
import { podRulesOf } from '../../../../src/kube/network/policy/pod-rules.ts'
import { covers } from '../../../../src/kube/network/policy/ranges.ts'
import { DNS_IP, PROTOCOLS, randomCluster } from './random-cluster.ts'

type Rule = NetworkPolicyIngressRule & NetworkPolicyEgressRule

interface Flow {
  readonly from: string
  readonly to: string
  readonly protocol: string
  readonly port: number
}

const KUBE_DNS = {
  metadata: { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } },
  spec: {
    containers: [
      { ports: [{ name: 'dns', protocol: 'UDP', containerPort: 53 }] },
      { ports: [{ name: 'dns-tcp', protocol: 'TCP', containerPort: 53 }] },
    ],
  },
} as unknown as Pod

function isInside(address: string, cidr: string): boolean {
  const [start = '', length] = cidr.split('/')
  const list = new BlockList()
  if (!start.includes(':')) list.addSubnet(start, Number(length))
  return list.check(address)
}

function portMatches(entry: NetworkPolicyPort, flow: Flow, server: Pod | undefined): boolean {
  const { protocol, port, endPort } = entry
  if (protocol !== flow.protocol) return false
  if (port === undefined) return true
  if (typeof port === 'number') return port <= flow.port && flow.port <= (endPort ?? port)
  const { containers = [], initContainers = [] } = server?.spec ?? {}
  return [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy)]
    .flatMap(({ ports = [] }) => ports)
    .some(
      (one) => one.name === port && one.protocol === protocol && one.containerPort === flow.port,
    )
}

/** The model: it reads the policies anew for each connection, as the API reference words them. */
function modelAllows(
  cluster: NetworkPolicyInputs,
  direction: NetworkPolicyDirection,
  flow: Flow,
): boolean {
  const isDns = flow.to === DNS_IP && flow.port === 53 && flow.protocol !== 'SCTP'
  const podAt = (ip: string): Pod | undefined =>
    ip === DNS_IP && isDns
      ? KUBE_DNS
      : cluster.pods.find(
          ({ spec, status }) =>
            status.podIP === ip && status.phase === 'Running' && !spec.hostNetwork,
        )
  const isIngress = direction === 'ingress'
  const own = podAt(isIngress ? flow.to : flow.from)?.metadata
  const peerIp = isIngress ? flow.from : flow.to
  const other = podAt(peerIp)?.metadata
  const peerMatches = ({ ipBlock, podSelector, namespaceSelector }: NetworkPolicyPeer): boolean => {
    if (ipBlock) {
      return isInside(peerIp, ipBlock.cidr) && !ipBlock.except?.some((at) => isInside(peerIp, at))
    }
    if (!other || (podSelector && !selectorMatches(podSelector, other.labels))) return false
    if (!namespaceSelector) return other.namespace === own?.namespace
    const home = cluster.namespaces.find(({ metadata }) => metadata.name === other.namespace)
    return selectorMatches(namespaceSelector, home?.metadata.labels)
  }
  const selecting = cluster.policies
    .filter(({ metadata }) => metadata.namespace === own?.namespace)
    .filter(({ spec }) => selectorMatches(spec.podSelector, own?.labels))
    .filter(({ spec }) => spec.policyTypes?.includes(isIngress ? 'Ingress' : 'Egress'))
  if (selecting.length === 0) return true
  return selecting
    .flatMap(({ spec }): readonly Rule[] => spec[direction] ?? [])
    .some((rule) => {
      const peers = rule.from ?? rule.to ?? []
      const { ports = [] } = rule
      if (peers.length > 0 && !peers.some(peerMatches)) return false
      return ports.length === 0 || ports.some((port) => portMatches(port, flow, podAt(flow.to)))
    })
}

function rulesAllow(
  rules: PodNetworkPolicyRules,
  direction: NetworkPolicyDirection,
  flow: Flow,
): boolean {
  if (rules[direction].length === 0) return true
  return rules[direction].flat().some(({ sources, destinations, ports }) => {
    if (sources && !covers(sources, parseIpv4(flow.from) ?? -1n)) return false
    if (destinations && !covers(destinations, parseIpv4(flow.to) ?? -1n)) return false
    if (ports === undefined) return true
    const isProtocol = ports.protocol === flow.protocol.toLowerCase()
    return isProtocol && ports.first <= flow.port && flow.port <= ports.last
  })
}

function* flowsOf(
  { pods }: NetworkPolicyInputs,
  own: string,
): Generator<readonly [NetworkPolicyDirection, Flow]> {
  for (const peer of [...pods.map(({ status }) => status.podIP ?? ''), '203.0.113.1', DNS_IP]) {
    for (const protocol of PROTOCOLS) {
      for (const port of [53, 80, 81, 82]) {
        yield ['ingress', { from: peer, to: own, protocol, port }]
        yield ['egress', { from: own, to: peer, protocol, port }]
      }
    }
  }
}

const seed = Number(process.env['SEED'] ?? 1)

void test(`compiled NetworkPolicy rules allow the same flows as a reference model (seed ${seed})`, async (t) => {
  const random = seededRandom(seed)
  const counts = { allowed: 0, denied: 0 }
  for (let round = 0; round < 600; round++) {
    const cluster = randomCluster(random)(1 + (round % 2))
    for (const rules of podRulesOf(cluster)) {
      for (const [direction, flow] of flowsOf(cluster, rules.attachment.ip)) {
        const isAllowed = modelAllows(cluster, direction, flow)
        if (rules[direction].length > 0) counts[isAllowed ? 'allowed' : 'denied']++
        if (rulesAllow(rules, direction, flow) === isAllowed) continue
        return void t.fail(`round ${round}`, { direction, flow, isAllowed, cluster })
      }
    }
  }
  t.ok(Math.min(counts.allowed, counts.denied) > 10_000, JSON.stringify(counts))
})

/** A node whose one pod, at 10.244.1.2, has this ingress rule. Other pods report `peerIps`. */
function nodeWith(rule: object, ...peerIps: (string | undefined)[]): NetworkPolicyInputs {
  const pods = [undefined, ...peerIps].map((podIP, at) => {
    const metadata = { uid: `${at}`, namespace: 'x' }
    return { metadata, spec: { containers: [] }, status: { podIP } } as unknown as Pod
  })
  const policy = { metadata: { namespace: 'x' }, spec: { podSelector: {}, ingress: [rule] } }
  return {
    ...randomCluster(seededRandom(1))(1),
    pods,
    policies: [policy as unknown as NetworkPolicy],
    attachments: [{ sandboxId: 's', podUid: '0', ip: '10.244.1.2', link: undefined }],
  }
}

void test("a stale pod IP does not pass its NetworkPolicy access to the address's next owner", async (t) => {
  const node = nodeWith({ from: [{ podSelector: {} }] }, '10.244.1.9', '10.244.2.5', '10.244.2.5')
  const own = parseIpv4('10.244.1.2')
  t.same(podRulesOf(node)[0]?.ingress, [[{ sources: [{ first: own, last: own }] }]])
  t.same(podRulesOf({ ...node, pods: [] }), [], 'a sandbox without a pod has no rules')
})

void test('a malformed address, port or protocol in a NetworkPolicy allows no traffic', async (t) => {
  const text = '1 accept; flush ruleset'
  const rules = [
    { from: [{ ipBlock: { cidr: text } }] },
    { from: [{ ipBlock: { cidr: '10.0.0.0/8', except: [text] } }] },
    { from: [{}] },
    { ports: [{ protocol: text }] },
    { ports: [{ protocol: 'TCP', port: text }] },
    { ports: [{ protocol: 'TCP', port: 1, endPort: text }] },
    { ports: [{ protocol: 'TCP', port: 70_000 }] },
  ]
  for (const rule of rules) t.same(podRulesOf(nodeWith(rule, text))[0]?.ingress, [[]])
  const node = nodeWith({})
  const attachments = node.attachments.map((one) => ({ ...one, link: { port: text, mac: text } }))
  const pods = podRulesOf({ ...node, attachments })
  const all = { ...node, attachments, pods, isBridgeFiltered: true, hasTunnel: false }
  t.notMatch([...filterSteps('ip t', all), ...guardSteps('bridge t', [all])].join(), 'flush')
})
