// Which NetworkPolicy decides a flow. The node agent's own code compiles each rule alone, so that
// the answer can name it.
import { familyOf, numberOf } from '../../../../base/net/addresses.ts'
import { Namespace, type Pod } from '../../../api/generated/core.ts'
import { NetworkPolicy } from '../../../api/generated/networking.ts'
import { podIpsOf } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { permits, type ConnectionFirstPacket } from '../../../network/policy/grants.ts'
import type { NetworkPolicyDirection, NetworkPolicyGrants } from '../../../network/policy/model.ts'
import { podRulesOf } from '../../../network/policy/pod-rules.ts'
import { parseClusterCidr } from '../../../network/subnets.ts'
import { noting, patch, type SuggestedShellCommand } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, someOf, suspect, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { stableLabels } from '../objects/origin.ts'
import type { PodConnectionAfterNat, ConnectionStageResult } from './flow.ts'

/** Where each of Keelson's nodes serves the cluster's DNS by default. */
export const NODE_DNS_ADDRESS = '169.254.20.10'

/** With all addresses as the node's subnet, both ends count as pods of one node. */
const EVERYWHERE = { IPv4: parseClusterCidr('0.0.0.0/0'), IPv6: parseClusterCidr('::/0') }

/** What the policies at one end do with a flow: the client's for `egress`, else the server's. */
export function policyPassage(
  flow: PodConnectionAfterNat,
  direction: NetworkPolicyDirection,
  evidence: DiagnosisClusterView,
): ConnectionStageResult {
  const { from, to } = flow
  const own = direction === 'egress' ? from : to
  if (own === undefined) return `ingress: ${flow.address} is not a pod, so no policy protects it`
  const subject = `${direction}: ${nameOf(own)}`
  if (own.spec.hostNetwork) return `${subject} is on the host network, where no policy applies`
  if (from.metadata.uid === to?.metadata.uid) return `${subject} may always reach itself`
  if (from.spec.hostNetwork && from.spec.nodeName === to?.spec.nodeName) {
    return `${subject} is always open to its own node`
  }
  const grantsOf = (
    policy: NetworkPolicy,
    rules: readonly object[],
  ): NetworkPolicyGrants | undefined =>
    compile(
      flow,
      own,
      direction,
      { ...policy, spec: { ...policy.spec, [direction]: rules } },
      evidence,
    )
  const isolating = evidence
    .list(NetworkPolicy, own.metadata.namespace)
    .filter((policy) => grantsOf(policy, []) !== undefined)
  for (const policy of isolating) {
    const rules: readonly object[] = policy.spec[direction] ?? []
    const at = rules.findIndex((rule) =>
      grantsOf(policy, [rule])?.some((one) => permits(one, packetOf(flow))),
    )
    if (at < 0) continue
    return `${direction}: allowed by spec.${direction}[${at}] of the NetworkPolicy ${keyOf(policy.metadata)}`
  }
  const [first] = isolating
  if (first === undefined) return `${direction}: no NetworkPolicy isolates ${nameOf(own)}`
  return denial(flow, direction, first, isolating)
}

/** What a policy grants a pod in one direction. Undefined if it does not isolate the pod there. */
function compile(
  flow: PodConnectionAfterNat,
  own: Pod,
  direction: NetworkPolicyDirection,
  policy: NetworkPolicy,
  evidence: DiagnosisClusterView,
): NetworkPolicyGrants | undefined {
  const { from, to, address } = flow
  const attachments = [
    { podUid: from.metadata.uid, ip: sourceOf(flow) ?? '' },
    { podUid: to?.metadata.uid ?? '', ip: address },
  ].map((end) => ({ ...end, sandboxId: end.podUid, link: undefined }))
  const pods = to === undefined ? [from] : [from, to]
  // Namespaces are read only where a rule selects them, since not every user may.
  const peer =
    direction === 'egress' ? (to?.metadata.namespace ?? 'kube-system') : from.metadata.namespace
  const needsLabels = JSON.stringify(policy.spec[direction]).includes('"namespaceSelector"')
  const namespace = needsLabels ? evidence.get(Namespace, { name: peer }) : undefined
  const rules = podRulesOf({
    policies: [policy],
    pods,
    namespaces: namespace === undefined ? [] : [namespace],
    attachments,
    subnet: EVERYWHERE[familyOf(address)],
    dnsAddress: NODE_DNS_ADDRESS,
  })
  return rules.find(({ attachment }) => attachment.podUid === own.metadata.uid)?.[direction][0]
}

/** The client's address in the family of the server's. */
export function sourceOf({
  from,
  address,
}: Pick<PodConnectionAfterNat, 'from' | 'address'>): string | undefined {
  return podIpsOf(from).find((ip) => familyOf(ip) === familyOf(address))
}

/** An end without an address in the family lies in no range. */
function packetOf(flow: PodConnectionAfterNat): ConnectionFirstPacket {
  const { address, protocol, port } = flow
  const numbered = (text: string | undefined): bigint => numberOf(text, familyOf(address)) ?? -1n
  return { source: numbered(sourceOf(flow)), destination: numbered(address), protocol, port }
}

function denial(
  flow: PodConnectionAfterNat,
  direction: NetworkPolicyDirection,
  first: NetworkPolicy,
  isolating: readonly NetworkPolicy[],
): TracedFinding {
  const { from, to, address, port, protocol } = flow
  const server = to === undefined ? (flow.host ?? address) : nameOf(to)
  const names = someOf(isolating.map(({ metadata }) => keyOf(metadata)))
  const what =
    direction === 'egress'
      ? `${nameOf(from)}, and no egress rule allows ${protocol} ${port} to ${server}`
      : `${server}, and no ingress rule allows ${protocol} ${port} from ${nameOf(from)}`
  const peers =
    direction === 'egress'
      ? { to: [peerFor(to, address, from)] }
      : { from: [peerFor(from, sourceOf(flow) ?? '', to)] }
  return findingOf(
    direction === 'egress' ? 'EgressDenied' : 'IngressDenied',
    `The NetworkPolicy ${names} isolates ${what}.`,
    {
      fix: fixOf(
        direction === 'egress' ? 'allowEgress' : 'allowIngress',
        addRule(first, direction, { ...peers, ports: [{ protocol, port }] }),
      ),
      suspects: isolating.map(({ metadata }) => suspect(NetworkPolicy, metadata)),
    },
  )
}

/** The command that appends a rule to a policy. */
export function addRule(
  policy: NetworkPolicy,
  direction: NetworkPolicyDirection,
  rule: object,
): SuggestedShellCommand {
  const path = `/spec/${direction}`
  const added = policy.spec[direction]
    ? { path: `${path}/-`, value: rule }
    : { path, value: [rule] }
  const note = `This allows more ${direction} traffic for every pod that the policy ${policy.metadata.name} selects. Check that the block is not intended.`
  return noting(patch(policy, [{ op: 'add', ...added }]), note)
}

/** The narrowest peer that outlives a restart of the pod. A pod without labels has none. */
function peerFor(pod: Pod | undefined, address: string, own: Pod | undefined): object {
  const labels = Object.entries(stableLabels(pod))
  if (pod === undefined || pod.spec.hostNetwork || labels.length === 0) {
    return { ipBlock: { cidr: `${address}/${familyOf(address) === 'IPv4' ? 32 : 128}` } }
  }
  const { namespace } = pod.metadata
  const podSelector = { matchLabels: Object.fromEntries(labels) }
  if (namespace === own?.metadata.namespace) return { podSelector }
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector,
  }
}
