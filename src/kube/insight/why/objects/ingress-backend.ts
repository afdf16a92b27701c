import { isDeepStrictEqual } from 'node:util'
import { Service, type ServicePort } from '../../../api/generated/core.ts'
import type { Ingress, IngressServiceBackend } from '../../../api/generated/networking.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { missing } from '../any-kind/references.ts'
import { noting, patch, type SuggestedShellCommand } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, suspect, worstOf, type TracedFinding } from '../finding.ts'
import { fieldsOf } from '../fields.ts'
import { fixOf } from '../fixes/kinds.ts'
import { policyFinding } from './ingress-policy.ts'
import { portNumber } from './listening.ts'
import { portFinding, selectedBy } from './service.ts'

/** How the common controllers are told that a backend speaks TLS. */
const TLS_SETTING =
  /backend-protocol|passthrough|serversscheme|server-ssl|ssl-services|protocols?\b/

/** Why the requests that an Ingress sends to a Service get no answer. */
export function backendFinding(
  ingress: Ingress,
  { name, port }: IngressServiceBackend,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (port.name === 'use-annotation') return evidence.skip("the actions of AWS's load balancers")
  const { namespace } = ingress.metadata
  const service = evidence.get(Service, { namespace, name })
  const suspects = [suspect(Service, { namespace, name })]
  if (service === undefined) return missingBackend(ingress, { name, port }, evidence)
  const { type, ports = [] } = service.spec
  if (type === 'ExternalName') return evidence.skip('the target of the ExternalName')
  const wanted = port.name || port.number
  const found = ports.find((one) => one.name === wanted || one.port === wanted)
  if (found !== undefined) {
    const checks = [
      () => portFinding(service, found, evidence),
      () => protocolFinding(ingress, service, found, evidence),
      () => evidence.ifAllowed(() => policyFinding(ingress, service, found, evidence)),
    ]
    return worstOf(checks, (check) => check())
  }
  const numbers = ports.map((one) => one.port).join(', ')
  const message = `The Service ${name} has no port ${wanted}, only ${numbers}.`
  return findingOf('ServicePortMissing', message, {
    subject: { kind: 'Service', name, part: `${wanted}` },
    fix: fixOf('setBackendPort', toServicePort(ingress, { name, port }, ports)),
    suspects,
  })
}

function missingBackend(
  ingress: Ingress,
  backend: IngressServiceBackend,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const at = { namespace: ingress.metadata.namespace, name: backend.name }
  const finding = missing(Service, at, evidence)
  const listed = (namespace?: string): readonly Service[] =>
    evidence.ifAllowed(() => evidence.list(Service, namespace)) ?? []
  const ofPort = withNamedPort(backend, listed(at.namespace))
  if (ofPort !== undefined) {
    const message = `The Service ${at.name} does not exist in the namespace ${at.namespace}, but ${ofPort.metadata.name} does, and has the port ${backend.port.name}.`
    return { ...finding, message }
  }
  const [twin, other] = listed().filter(({ metadata }) => metadata.name === at.name)
  if (twin === undefined || other !== undefined) return finding
  const home = twin.metadata.namespace
  return {
    ...finding,
    chain: [
      `the Service exists in the namespace ${home}, but an Ingress can use only Services of its own namespace`,
    ],
    remedy: `If you mean that Service, put the rule into an Ingress in the namespace ${home}.`,
  }
}

/** A chart often has several Services with one prefix. The name of the port tells them apart. */
function withNamedPort(
  { name, port }: IngressServiceBackend,
  services: readonly Service[],
): Service | undefined {
  const [only, other] = services.filter(
    ({ metadata, spec }) =>
      metadata.name.startsWith(name) &&
      spec.ports?.some((one) => one.name && one.name === port.name),
  )
  return other ? undefined : only
}

/** Corrects each use of a backend that names the pods' port instead of the Service's. */
function toServicePort(
  ingress: Ingress,
  backend: IngressServiceBackend,
  ports: readonly ServicePort[],
): SuggestedShellCommand | undefined {
  const wanted = backend.port.name || backend.port.number
  const number = ports.find(({ targetPort }) => targetPort === wanted)?.port
  if (number === undefined) return undefined
  const value = { name: backend.name, port: { number } }
  const change = fieldsOf(ingress.spec, '/spec')
    .filter(({ parent }) => isDeepStrictEqual({ ...parent }, backend))
    .map(({ path }) => ({ op: 'replace', path: path.replace(/\/name$/, ''), value }))
  return noting(
    patch(ingress, change),
    `The Ingress then exposes port ${number} of the Service ${value.name}.`,
  )
}

/** A probe that passes shows what a port speaks. Without one, its name is the best hint. */
function protocolFinding(
  ingress: Ingress,
  service: Service,
  port: ServicePort,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const pod = selectedBy(service, evidence).find(isReady)
  const number = pod && portNumber(pod, port.targetPort)
  if (pod === undefined || number === undefined) return undefined
  const probe = pod.spec.containers
    .flatMap((one) => [one.readinessProbe?.httpGet, one.livenessProbe?.httpGet])
    .find((get) => get && portNumber(pod, get.port) === number)
  const isNamed =
    port.appProtocol === 'https' || port.targetPort === 'https' || /^\d?443$/.test(String(number))
  const annotations = { ...service.metadata.annotations, ...ingress.metadata.annotations }
  const setting = Object.entries(annotations).find(([key]) => TLS_SETTING.test(key))
  const what = `Port ${number} of the pods of the Service ${service.metadata.name}`
  if (probe?.scheme === 'HTTP' && /^https$/i.test(setting?.[1] ?? '')) {
    const message = `${what} speaks plain HTTP, but ${setting?.join(' is ')}.`
    return findingOf('BackendProtocolWrong', message)
  }
  const isSet = setting !== undefined && !/^http$/i.test(setting[1])
  if (isSet || !(probe ? probe.scheme === 'HTTPS' : isNamed)) return undefined
  // Traefik, for one, chooses TLS by the port.
  const className = ingress.spec.ingressClassName ?? annotations['kubernetes.io/ingress.class']
  if (!/keelson|nginx/.test(className ?? ''))
    return evidence.skip('whether the controller calls backends by TLS')
  return findingOf(
    'BackendProtocolWrong',
    `${what} speaks HTTPS, judging by its ${probe ? 'probe' : 'name or number'}, but the Ingress sends plain HTTP.`,
    { isUnproven: probe === undefined },
  )
}
