import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import type {
  EndpointAddress,
  EndpointPort,
  Pod,
  Service,
  ServicePort,
} from '../../api/generated/core.ts'
import { conditionOf } from '../../api/objects/conditions.ts'
import { isSidecar } from '../../api/objects/pods.ts'
import { compareText } from '../../api/objects/resource.ts'
import type { ObjectLabels } from '../../api/objects/selectors.ts'

/** The annotation from which a proxy measures how long a change took to reach it. */
export const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time'

const HEADLESS = 'service.kubernetes.io/headless'

/** The address families of a Service, the primary one first. */
export function familiesOf({ spec }: Service): readonly IpAddressFamily[] {
  const families = (spec.ipFamilies ?? []).filter((family) => family !== '')
  return families.length > 0 ? families : [familyOf(spec.clusterIP ?? '')]
}

/** The labels that a Service's Endpoints and slices inherit. Proxies ignore headless ones. */
export function inheritedLabels({ metadata, spec }: Service): ObjectLabels {
  const { [HEADLESS]: _, ...labels } = metadata.labels ?? {}
  return spec.clusterIP === 'None' ? { ...labels, [HEADLESS]: '' } : labels
}

/** The pod as a backend of the Service, if it has an address of the family. */
export function addressOf(
  pod: Pod,
  service: Service,
  family: IpAddressFamily,
): EndpointAddress | undefined {
  const { podIP, podIPs = podIP === undefined ? [] : [{ ip: podIP }] } = pod.status
  const ip = podIPs.find((one) => familyOf(one.ip) === family)?.ip
  if (ip === undefined) return undefined
  const { namespace, name, uid } = pod.metadata
  const { hostname, subdomain, nodeName } = pod.spec
  return {
    ip,
    hostname: subdomain === service.metadata.name ? hostname : undefined,
    nodeName,
    targetRef: { kind: 'Pod', namespace, name, uid },
  }
}

/** The Service's ports on a pod. A named target port that the pod lacks is left out. */
export function portsOf(pod: Pod, service: Service): readonly EndpointPort[] {
  return (service.spec.ports ?? []).flatMap((servicePort) => {
    const { name, protocol, appProtocol } = servicePort
    const port = targetOf(pod, servicePort)
    return port === undefined ? [] : [{ name, port, protocol, appProtocol }]
  })
}

/** A text that is equal for equal sets of ports. */
export function portsKey(ports: readonly Partial<Record<keyof EndpointPort, unknown>>[]): string {
  const texts = ports.map(({ name, port, protocol, appProtocol }) => {
    return [name, port, protocol, appProtocol].join(' ')
  })
  return texts.toSorted(compareText).join()
}

/** {@link TRIGGER_TIME} for the first write of a Service, or for one that these pods caused. */
export function triggerTime(
  service: Service,
  isFirst: boolean,
  changed: readonly Pod[],
): ObjectLabels {
  const times = changed.flatMap(({ status }) => {
    return conditionOf(status.conditions, 'Ready')?.lastTransitionTime ?? []
  })
  const [time] = isFirst ? [service.metadata.creationTimestamp] : times.toSorted(compareText)
  return time === undefined ? {} : { [TRIGGER_TIME]: time }
}

function targetOf({ spec }: Pod, { targetPort, protocol }: ServicePort): number | undefined {
  if (typeof targetPort === 'number') return targetPort
  return [...spec.containers, ...(spec.initContainers ?? []).filter(isSidecar)]
    .flatMap(({ ports = [] }) => ports)
    .find((port) => port.name === targetPort && port.protocol === protocol)?.containerPort
}
