import {
  objectsOf,
  partOf,
  textIn,
  textOf,
  textsOf,
  valueAt,
  type UnvalidatedFields,
} from '../../fields.ts'
import { parseAddress } from '../../../../../base/net/addresses.ts'
import { annotationsIn } from '../../../../api/metadata.ts'
import { subdomainProblem } from '../../names.ts'
import { forbidden, invalidIf, unsupported, type FieldProblems } from '../../problem.ts'
import { qualifiedNameProblems } from '../../label-rules.ts'
import { addressProblem, networkProblem } from '../addresses.ts'

const SOURCE_RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges'
const ONLY_BALANCERS = "may only be used when `type` is 'LoadBalancer'"
const IP_MODES = ['Proxy', 'VIP']

/** Validates the fields of a Service that configure its load balancer. */
export function balancerProblems(service: UnvalidatedFields<'core.Service'>): FieldProblems {
  const spec = partOf(service, 'spec')
  const { at, ranges } = sourceRangesOf(service)
  const malformed = (ranges ?? []).flatMap(([place, range]) => {
    return invalidIf(place, range.trim(), networkProblem(range.trim()))
  })
  if (spec.type === 'LoadBalancer') {
    if (spec.loadBalancerClass === undefined) return malformed
    const name = textIn(spec, 'loadBalancerClass')
    return [...malformed, ...qualifiedNameProblems('spec.loadBalancerClass', name)]
  }
  const unused = (['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const)
    .filter((name) => spec[name] !== undefined)
    .map((name) => forbidden(`spec.${name}`, ONLY_BALANCERS))
  return [...(ranges === undefined ? [] : [forbidden(at, ONLY_BALANCERS)]), ...malformed, ...unused]
}

/** The source ranges with their paths: those of the spec, or else those of the older annotation. */
function sourceRangesOf(service: UnvalidatedFields<'core.Service'>): {
  readonly at: string
  readonly ranges: readonly (readonly [place: string, range: string])[] | undefined
} {
  const listed = textsOf(valueAt(service, 'spec.loadBalancerSourceRanges'))
  if (listed.length > 0) {
    // Kubernetes capitalizes this field path.
    const at = 'spec.LoadBalancerSourceRanges'
    return { at, ranges: listed.map((range, index) => [`${at}[${index}]`, range]) }
  }
  const at = `metadata.annotations[${SOURCE_RANGES}]`
  const text = annotationsIn(service)[SOURCE_RANGES]
  if (typeof text !== 'string') return { at, ranges: undefined }
  return { at, ranges: text.trim() === '' ? [] : text.split(',').map((range) => [at, range]) }
}

/** Validates the load balancer status of a Service. */
export function serviceStatusProblems(
  status: UnvalidatedFields<'core.ServiceStatus'>,
  _: UnvalidatedFields<'core.ServiceStatus'>,
  service: UnvalidatedFields<'core.Service'>,
): FieldProblems {
  if (valueAt(service, 'spec.type') === 'LoadBalancer') return balancerStatusProblems(status)
  const why = "may only be used when `spec.type` is 'LoadBalancer'"
  return ingressOf(status).length === 0 ? [] : [forbidden('status.loadBalancer.ingress', why)]
}

/** Validates the addresses that the status of a Service or an Ingress reports. */
export function balancerStatusProblems(
  status: UnvalidatedFields<'core.ServiceStatus'>,
): FieldProblems {
  return ingressOf(status).flatMap((ingress, index) => {
    const at = `status.loadBalancer.ingress[${index}]`
    const ip = textIn(ingress, 'ip')
    const host = textIn(ingress, 'hostname')
    return [
      ...(ip === '' ? [] : invalidIf(`${at}.ip`, ip, addressProblem(ip))),
      ...(host === '' ? [] : invalidIf(`${at}.hostname`, host, hostNameProblem(host))),
      ...modeProblems(ingress, `${at}.ipMode`),
    ]
  })
}

/** Validates a DNS name that must not be mistaken for an address. */
export function hostNameProblem(name: string): string | undefined {
  const isAddress = parseAddress(name) !== undefined
  return isAddress ? 'must be a DNS name, not an IP address' : subdomainProblem(name)
}

function modeProblems(
  { ip, ipMode }: UnvalidatedFields<'core.LoadBalancerIngress'>,
  at: string,
): FieldProblems {
  if (ipMode === undefined) return []
  if (ip === undefined) return [forbidden(at, 'may not be specified when `ip` is not set')]
  return IP_MODES.includes(textOf(ipMode)) ? [] : [unsupported(at, textOf(ipMode), IP_MODES)]
}

function ingressOf(
  status: UnvalidatedFields<'core.ServiceStatus'>,
): readonly UnvalidatedFields<'core.LoadBalancerIngress'>[] {
  return objectsOf(status.loadBalancer?.ingress)
}
