// Connections to what is neither a Service nor another pod.
import { familyOf } from '../../../../base/net/addresses.ts'
import { Service, type Pod } from '../../../api/generated/core.ts'
import { Ingress, NetworkPolicy } from '../../../api/generated/networking.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf } from '../finding.ts'
import { ingressFinding } from '../objects/ingress.ts'
import type { PodConnectionDestination } from './destination.ts'
import { isStop, type ConnectionStageResult } from './flow.ts'
import { dnsObstacle } from './names.ts'
import { policyPassage } from './policies.ts'

/** Addresses for documentation, which stand for any outside the cluster. */
const ELSEWHERE = { IPv4: '203.0.113.1', IPv6: '2001:db8::1' }

/** The host's address is not known, so a policy decides only if it names no range. */
export function* outside(
  from: Pod,
  { name, port, protocol }: PodConnectionDestination & { readonly name: string },
  evidence: DiagnosisClusterView,
): Iterable<ConnectionStageResult> {
  evidence.skip(`whether ${name} resolves and answers`)
  const usesCluster = from.spec.dnsPolicy === 'ClusterFirst' && !from.spec.hostNetwork
  yield (
    (usesCluster && evidence.ifReadable(() => dnsObstacle(from, evidence))) ||
    `name: ${name} is not a Service of this cluster`
  )
  const ingress = evidence
    .ifAllowed(() => evidence.list(Ingress))
    ?.find(({ spec }) => spec.rules?.some(({ host }) => host === name))
  if (ingress)
    return yield ingressFinding(ingress, evidence) ?? `ingress: ${nameOf(ingress)} serves it`
  const address = ELSEWHERE[familyOf(from.status.podIP ?? '')]
  const passage = policyPassage(
    { from, to: undefined, address, host: name, port, protocol },
    'egress',
    evidence,
  )
  if (!isStop(passage)) return yield passage
  const policies = JSON.stringify(evidence.list(NetworkPolicy, from.metadata.namespace))
  if (policies.includes('"ipBlock"')) return yield `egress: depends on the address of ${name}`
  yield { ...passage, fix: undefined }
}

/** Each pod has a loopback of its own, which a setting from a laptop or from Compose overlooks. */
export function ownLoopback(
  from: Pod,
  port: number,
  evidence: DiagnosisClusterView,
): ConnectionStageResult {
  const declared = from.spec.containers.flatMap(({ ports = [] }) => ports)
  const isOwn =
    declared.some(({ containerPort }) => containerPort === port) ||
    (evidence.observe(from)?.listeners?.some((one) => one.port === port) ??
      from.spec.containers.length > 1)
  if (isOwn || from.spec.hostNetwork) return `loopback: stays inside ${nameOf(from)}`
  const meant = evidence
    .ifAllowed(() => evidence.list(Service, from.metadata.namespace))
    ?.find(({ spec }) => spec.ports?.some((one) => one.port === port))
  const hint = meant ? `; the Service ${meant.metadata.name} has that port` : ''
  const message = `The pod connects to localhost:${port}, which is the pod itself and has no such server${hint}.`
  return findingOf('ConnectsToItself', message)
}
