import { addressText, parseIpv4 } from '../../../../base/net/addresses.ts'
import { Namespace, Pod, Service } from '../../../api/generated/core.ts'
import { NetworkPolicy } from '../../../api/generated/networking.ts'
import { isActive, podIpsOf } from '../../../api/objects/pods.ts'
import { hasLabels } from '../../../api/objects/selectors.ts'
import { permits } from '../../../network/policy/grants.ts'
import type { NetworkPolicyGrants, PodNetworkPolicyRules } from '../../../network/policy/model.ts'
import { podRulesOf } from '../../../network/policy/pod-rules.ts'
import { anywhere } from '../../../network/policy/ranges.ts'
import { refText, type PredictedConnectivityLoss, type PlanObjectRef } from '../model/index.ts'
import {
  allOf,
  byRef,
  workloadOf,
  type PlanSandboxChangeHistory,
  type SettledPlanSandboxState,
} from './course.ts'

/** One pod of a workload before the change and one after it, both at one address. */
interface PodBeforeAndAfter {
  readonly ref: PlanObjectRef
  readonly before: Pod
  readonly after: Pod
  readonly address: bigint
}

interface ConnectivityPort {
  readonly port: number
  readonly protocol: string
}

/** 240.0.0.0 is reserved, so no real pod or policy has the addresses from there. */
const SPARE = 240n << 24n
const DNS: ConnectivityPort = { port: 53, protocol: 'UDP' }

/** The connections between workloads, and to DNS, that policies allow now and would deny. */
export function cutsOf(course: PlanSandboxChangeHistory): readonly PredictedConnectivityLoss[] {
  if (allOf(course.after, NetworkPolicy).length === 0) return []
  const parties = partiesOf(course)
  const services = allOf(course.after, Service)
  const dnsService = services.find(({ metadata }) => metadata.labels?.['k8s-app'] === 'kube-dns')
  const dns = parseIpv4(dnsService?.spec.clusterIP) ?? SPARE
  const allowed = policyOf(course.before, parties, 'before', dns)
  const allows = policyOf(course.after, parties, 'after', dns)
  const cutAt = (
    address: bigint,
    port: ConnectivityPort,
  ): Omit<PredictedConnectivityLoss, 'to'> => ({
    port: `${port.port}/${port.protocol}`,
    from: parties
      .filter((from) => from.address !== address)
      .filter(
        (from) => !allows(from.address, address, port) && allowed(from.address, address, port),
      )
      .map(({ ref }) => ref),
  })
  const cuts = parties.flatMap(({ ref, after, address }) =>
    portsOf(after, services).map((port) => ({ to: ref, ...cutAt(address, port) })),
  )
  return [cutAt(dns, DNS), ...cuts].filter(({ from }) => from.length > 0)
}

function partiesOf({
  before,
  after,
  everything,
}: PlanSandboxChangeHistory): readonly PodBeforeAndAfter[] {
  // The last pod of a workload is its newest, and so has the labels of a stalled rollout too.
  const byWorkload = (moment: SettledPlanSandboxState): Map<string, Pod> => {
    const pods = allOf(moment, Pod).filter((pod) => isActive(pod) && pod.spec.hostNetwork !== true)
    return new Map(pods.map((pod) => [refText(workloadOf(pod, everything)), pod]))
  }
  const later = byWorkload(after)
  const taken = new Set<bigint | undefined>([undefined])
  const parties = [...byWorkload(before)].flatMap(([key, pod], at) => {
    const [own] = podIpsOf(pod).flatMap((ip) => parseIpv4(ip) ?? [])
    const address = own === undefined || taken.has(own) ? SPARE + BigInt(at + 1) : own
    taken.add(address)
    const next = later.get(key)
    return next ? { ref: workloadOf(pod, everything), before: pod, after: next, address } : []
  })
  return parties.toSorted((a, b) => byRef(a.ref, b.ref))
}

/** Asks the nodes' own policy code, as if one node ran all parties. */
function policyOf(
  moment: SettledPlanSandboxState,
  parties: readonly PodBeforeAndAfter[],
  when: 'before' | 'after',
  dns: bigint,
): (from: bigint, to: bigint, port: ConnectivityPort) => boolean {
  const ipOf = (value: bigint): string => addressText({ family: 'IPv4', value })
  const rules = podRulesOf({
    policies: allOf(moment, NetworkPolicy),
    namespaces: allOf(moment, Namespace),
    pods: parties.map((party) => party[when]),
    attachments: parties.map((party) => {
      const podUid = party[when].metadata.uid
      return { sandboxId: podUid, podUid, ip: ipOf(party.address), link: undefined }
    }),
    subnet: { ...anywhere('IPv4'), family: 'IPv4', cidr: '0.0.0.0/0', firstAddress: '0.0.0.0' },
    dnsAddress: ipOf(dns),
  })
  const byAddress = new Map<bigint, PodNetworkPolicyRules>(rules.map((one) => [one.address, one]))
  return (source, destination, { port, protocol }) => {
    const packet = { source, destination, port, protocol }
    const passes = (policies: readonly NetworkPolicyGrants[] = []): boolean =>
      policies.length === 0 || policies.some((all) => all.some((one) => permits(one, packet)))
    return passes(byAddress.get(destination)?.ingress) && passes(byAddress.get(source)?.egress)
  }
}

/** The ports that a pod declares, and those to which its Services send. */
function portsOf(
  { metadata, spec }: Pod,
  services: readonly Service[],
): readonly ConnectivityPort[] {
  const declared = spec.containers
    .flatMap(({ ports = [] }) => ports)
    .map(({ containerPort: port, protocol }) => ({ port, protocol }))
  const targets = services
    .filter((one) => one.metadata.namespace === metadata.namespace)
    .filter(({ spec: { selector } }) => selector && hasLabels(metadata.labels, selector))
    .flatMap((service) => service.spec.ports ?? [])
    .flatMap(({ targetPort: port, protocol }) =>
      typeof port === 'number' ? { port, protocol } : [],
    )
  return [
    ...new Map([...declared, ...targets].map((one) => [one.port + one.protocol, one])).values(),
  ]
}
