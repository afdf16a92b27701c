// Whether NetworkPolicies let an Ingress's controller reach a backend.
import { CONTROLLER_NAME, INGRESS_PROXY } from '../../../addons/ingress/names.ts'
import { PROXY_LABEL, PROXY_NAMESPACE } from '../../../addons/ingress/names.ts'
import { Pod, Service, type ServicePort } from '../../../api/generated/core.ts'
import { IngressClass, NetworkPolicy, type Ingress } from '../../../api/generated/networking.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { isStop } from '../connection/flow.ts'
import { policyPassage } from '../connection/policies.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { labelsText, type TracedFinding } from '../finding.ts'
import { portNumber } from './listening.ts'
import { stableLabels } from './origin.ts'
import { selectedBy } from './service.ts'

const TRAEFIK = { controller: 'traefik.io/ingress-controller', label: 'app.kubernetes.io/name' }
/** The pods of a plan have no addresses. These are reserved for documentation. */
const STAND_IN_IPS = { from: '192.0.2.1', to: '192.0.2.2' }

/** The pod that Keelson starts for the first Ingress, as far as a policy can tell. */
const FUTURE_PROXY = {
  apiVersion: Pod.apiVersion,
  kind: Pod.kind,
  metadata: {
    namespace: PROXY_NAMESPACE,
    name: INGRESS_PROXY,
    uid: INGRESS_PROXY,
    labels: { [PROXY_LABEL]: INGRESS_PROXY },
  },
  spec: { containers: [] },
  status: { phase: 'Running' },
} as unknown as Pod

/** The policy that keeps the controller's requests from a port of a Service. */
export function policyFinding(
  ingress: Ingress,
  service: Service,
  { targetPort }: ServicePort,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const policies = evidence.list(NetworkPolicy, service.metadata.namespace)
  if (policies.length === 0) return undefined
  const client = podAtAddress(ingress, evidence) ?? podOfClass(ingress, evidence)
  const server = selectedBy(service, evidence).find(isReady)
  const rules = JSON.stringify(policies.map(({ spec }) => spec.ingress))
  const needsAddresses = rules.includes('"ipBlock"') || client?.spec.hostNetwork
  const hasAddresses = client?.status.podIP && server?.status.podIP
  if (!client || !server || (needsAddresses && !hasAddresses)) {
    return evidence.skip("whether policies admit the Ingress's controller")
  }
  const from = hasAddresses ? client : at(STAND_IN_IPS.from, client)
  const to = hasAddresses ? server : at(STAND_IN_IPS.to, server)
  const port = portNumber(to, targetPort) ?? 0
  const flow = { from, to, address: to.status.podIP ?? '', port, protocol: 'TCP' } as const
  const passage = policyPassage(flow, 'ingress', evidence)
  if (!isStop(passage)) return undefined
  const isForTraefik = /traefik/.test(rules) && PROXY_LABEL in (from.metadata.labels ?? {})
  if (!isForTraefik) return passage
  return {
    ...passage,
    remedy: `The policy admits Traefik, but Keelson's proxy serves this Ingress. Also admit the pods with ${labelsText(stableLabels(from))} in ${PROXY_NAMESPACE}, or use a cluster with --like k3s.`,
  }
}

/** The controller's pods are those behind the load balancer with the Ingress's address. */
function podAtAddress(ingress: Ingress, evidence: DiagnosisClusterView): Pod | undefined {
  const addressOf = ({ status }: Ingress | Service): string | undefined => {
    const [first] = status.loadBalancer?.ingress ?? []
    return first?.ip ?? first?.hostname
  }
  const door = evidence.list(Service).find((one) => {
    const hasPort = one.spec.ports?.some(({ port }) => port === 80 || port === 443)
    return hasPort && addressOf(one) !== undefined && addressOf(one) === addressOf(ingress)
  })
  return door && selectedBy(door, evidence).find(isReady)
}

/** A new Ingress has no address yet. The pods of two controllers are known by their labels. */
function podOfClass({ spec }: Ingress, evidence: DiagnosisClusterView): Pod | undefined {
  const { controller } =
    evidence.get(IngressClass, { name: spec.ingressClassName ?? '' })?.spec ?? {}
  if (controller === CONTROLLER_NAME) return FUTURE_PROXY
  if (controller !== TRAEFIK.controller) return undefined
  const all = evidence
    .list(Pod)
    .filter((pod) => isReady(pod) && pod.metadata.labels?.[TRAEFIK.label] === 'traefik')
  const isOneInstallation = new Set(all.map((pod) => labelsText(stableLabels(pod)))).size === 1
  return isOneInstallation ? all[0] : undefined
}

function at(ip: string, pod: Pod): Pod {
  return { ...pod, status: { ...pod.status, podIP: ip, podIPs: [{ ip }] } }
}
