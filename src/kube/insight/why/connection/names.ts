// Whether a pod can look the name of a Service up.
import { familyOf } from '../../../../base/net/addresses.ts'
import { Pod, Service } from '../../../api/generated/core.ts'
import { NetworkPolicy } from '../../../api/generated/networking.ts'
import { isNodeDns, KUBE_DNS } from '../../../api/objects/cluster-dns.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, via, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { originOf } from '../objects/origin.ts'
import { serviceFinding } from '../objects/service.ts'
import { isStop, type PodConnectionAfterNat, type ConnectionStageResult } from './flow.ts'
import { addRule, NODE_DNS_ADDRESS, policyPassage } from './policies.ts'

const DNS_RULE = {
  to: [
    {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': KUBE_DNS.namespace } },
      podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
    },
  ],
  ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })),
}

/** Whether the pod asks the cluster's DNS, and its queries get there. */
export function namePassage(
  from: Pod,
  service: Service,
  evidence: DiagnosisClusterView,
): ConnectionStageResult {
  const { dnsPolicy, hostNetwork } = from.spec
  const name = `${service.metadata.name}.${service.metadata.namespace}`
  if (dnsPolicy === 'None') return `name: ${nameOf(from)} has its own DNS servers, not checked`
  if (dnsPolicy === 'Default' || (hostNetwork && dnsPolicy === 'ClusterFirst')) {
    const origin = originOf(from, evidence)
    const setting = dnsPolicy === 'Default' ? 'dnsPolicy Default' : 'hostNetwork'
    return findingOf(
      'ClusterDnsUnused',
      `With ${setting}, ${nameOf(from)} asks its node's resolver, which does not know ${name}.`,
      { suspects: origin.suspects },
    )
  }
  const obstacle = evidence.ifReadable(() => dnsObstacle(from, evidence))
  const { externalName, clusterIP } = service.spec
  const answer = clusterIP === 'None' ? "its pods' addresses" : (externalName ?? clusterIP)
  return obstacle ?? `name: ${name} resolves to ${answer}`
}

/** What keeps all queries of a pod from the cluster's DNS. */
export function dnsObstacle(from: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const dns = evidence.get(Service, KUBE_DNS)
  const query = { from, port: 53, protocol: 'UDP' } as const
  if (dns === undefined) return undefined
  if (isNodeDns(dns)) {
    const isReachable = familyOf(from.status.podIP ?? '') === familyOf(NODE_DNS_ADDRESS)
    const flow = { ...query, to: undefined, address: NODE_DNS_ADDRESS }
    return isReachable ? deniedQuery(flow, evidence) : undefined
  }
  const to = evidence
    .list(Pod, KUBE_DNS.namespace)
    .find((pod) => isReady(pod) && hasLabels(pod.metadata.labels, dns.spec.selector))
  if (to === undefined) return via("the cluster's DNS is down", serviceFinding(dns, evidence))
  return deniedQuery({ ...query, to, address: to.status.podIP ?? '' }, evidence)
}

function deniedQuery(
  flow: PodConnectionAfterNat,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const passage = policyPassage(flow, 'egress', evidence)
  const [at] = isStop(passage) ? (passage.suspects ?? []) : []
  const policy = at && evidence.get(NetworkPolicy, at)
  if (!isStop(passage) || policy === undefined) return undefined
  return {
    ...passage,
    code: 'DnsDenied',
    message: `The NetworkPolicy ${keyOf(policy.metadata)} isolates ${nameOf(flow.from)}, and no egress rule allows DNS.`,
    fix: fixOf('allowDns', addRule(policy, 'egress', DNS_RULE)),
  }
}
