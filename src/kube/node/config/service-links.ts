import type { Pod, Service, ServicePort } from '../../api/generated/core.ts'
import type { InformerCache } from '../../client/cache/informer-cache.ts'
import type { ContainerEnvVariables } from './expansion.ts'

type ServiceLinkVariable = readonly [name: string, value: string]

/** The variables that announce the API and, unless the pod opts out, its namespace's Services. */
export function serviceVariables(
  { metadata, spec }: Pod,
  services: InformerCache<Service>,
): ContainerEnvVariables {
  const api = services.get('default/kubernetes')
  const linked = spec.enableServiceLinks === false ? [] : services.list(metadata.namespace)
  return new Map([...(api ? [api] : []), ...linked].flatMap(entriesOf))
}

function entriesOf({ metadata, spec }: Service): readonly ServiceLinkVariable[] {
  const { clusterIP: ip, ports = [] } = spec
  const [first] = ports
  if (!ip || ip === 'None' || first === undefined) return []
  const prefix = variableName(metadata.name)
  const urlOf = ({ protocol, port }: ServicePort): string =>
    `${protocol.toLowerCase()}://${ip.includes(':') ? `[${ip}]` : ip}:${port}`
  const named = ports.flatMap(({ name, port }): readonly ServiceLinkVariable[] =>
    name ? [[`${prefix}_SERVICE_PORT_${variableName(name)}`, `${port}`]] : [],
  )
  // The format of Docker's container links.
  const links = ports.flatMap((port): readonly ServiceLinkVariable[] => {
    const link = `${prefix}_PORT_${port.port}_${port.protocol}`
    return [
      [link, urlOf(port)],
      [`${link}_PROTO`, port.protocol.toLowerCase()],
      [`${link}_PORT`, `${port.port}`],
      [`${link}_ADDR`, ip],
    ]
  })
  return [
    [`${prefix}_SERVICE_HOST`, ip],
    [`${prefix}_SERVICE_PORT`, `${first.port}`],
    ...named,
    [`${prefix}_PORT`, urlOf(first)],
    ...links,
  ]
}

function variableName(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}
