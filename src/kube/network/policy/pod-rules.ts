// From the cluster's objects to what each pod of one node may do. Pure.
import { numberOf } from '../../../base/net/addresses.ts'
import type { Pod } from '../../api/generated/core.ts'
import type { NetworkPolicy } from '../../api/generated/networking.ts'
import { isTerminal, podIpsOf } from '../../api/objects/pods.ts'
import { selectorMatches } from '../../api/objects/selectors.ts'
import { egressGrants, ingressGrants, type NetworkPolicyScope } from './grants.ts'
import type {
  PodNetworkAttachment,
  NetworkPolicyDirection,
  NetworkPolicyEndpoint,
  NetworkPolicyGrants,
  PodNetworkPolicyRules,
  NetworkPolicyInputs,
} from './model.ts'
import { covers } from './ranges.ts'

interface LocalPolicyEndpoint
  extends NetworkPolicyEndpoint, Record<NetworkPolicyDirection, NetworkPolicyGrants[]> {
  readonly attachment: PodNetworkAttachment
}

/** The rules of the node's pods. A sandbox whose pod is unknown is left out, and so is cut off. */
export function podRulesOf(inputs: NetworkPolicyInputs): PodNetworkPolicyRules[] {
  const pods = inputs.pods.filter((pod) => pod.spec.hostNetwork !== true && !isTerminal(pod))
  const local = localEndpoints(pods, inputs)
  const all = [...local, ...remoteEndpoints(pods, inputs)]
  const { family } = inputs.subnet
  const cluster = {
    family,
    endpoints: Map.groupBy(all, ({ pod }) => pod.metadata.namespace),
    namespaceLabels: new Map(
      inputs.namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]),
    ),
    dnsAddress: numberOf(inputs.dnsAddress, family),
  }
  for (const policy of inputs.policies) {
    const { namespace } = policy.metadata
    const selected = local
      .filter(({ pod }) => pod.metadata.namespace === namespace)
      .filter(({ pod }) => selectorMatches(policy.spec.podSelector ?? {}, pod.metadata.labels))
    if (selected.length > 0) isolate(selected, policy, { ...cluster, namespace })
  }
  return local
}

function isolate(
  selected: readonly LocalPolicyEndpoint[],
  { spec }: NetworkPolicy,
  scope: NetworkPolicyScope,
): void {
  const { policyTypes = ['Ingress'], ingress = [], egress = [] } = spec
  if (policyTypes.includes('Ingress')) {
    const grants = ingress.flatMap(({ from: peers = [], ports = [] }) =>
      ingressGrants({ peers, ports }, scope, selected),
    )
    for (const endpoint of selected) endpoint.ingress.push(grants)
  }
  if (policyTypes.includes('Egress')) {
    const grants = egress.flatMap(({ to: peers = [], ports = [] }) =>
      egressGrants({ peers, ports }, scope),
    )
    for (const endpoint of selected) endpoint.egress.push(grants)
  }
}

/** The runtime knows the addresses of this node before any status does. */
function localEndpoints(pods: readonly Pod[], inputs: NetworkPolicyInputs): LocalPolicyEndpoint[] {
  const byUid = new Map(pods.map((pod) => [pod.metadata.uid, pod]))
  const endpoints = inputs.attachments.flatMap((attachment) => {
    const pod = byUid.get(attachment.podUid)
    const address = numberOf(attachment.ip, inputs.subnet.family)
    if (pod === undefined || address === undefined) return []
    return { pod, address, attachment, ingress: [], egress: [] }
  })
  return undisputed(endpoints)
}

function remoteEndpoints(
  pods: readonly Pod[],
  { subnet }: NetworkPolicyInputs,
): NetworkPolicyEndpoint[] {
  const endpoints = pods.flatMap((pod) => {
    const [address] = podIpsOf(pod).flatMap((ip) => numberOf(ip, subnet.family) ?? [])
    return address === undefined || covers([subnet], address) ? [] : { pod, address }
  })
  return undisputed(endpoints)
}

/** If two pods report one address, one report is stale. Neither pod lends it its rights. */
function undisputed<Type extends NetworkPolicyEndpoint>(endpoints: readonly Type[]): Type[] {
  const claims = Map.groupBy(endpoints, ({ address }) => address)
  return [...claims.values()].flatMap((group) => (group.length === 1 ? group : []))
}
