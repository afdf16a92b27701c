import type { ApiWarningRules } from '../../problem.ts'
import { CLASS_ANNOTATION } from './ingresses.ts'
import { topologyWarnings } from './services.ts'
import { textIn, textOf, valueAt, type UnvalidatedFields } from '../../fields.ts'
import { addressText, parseAddress } from '../../../../../base/net/addresses.ts'
import { annotationsIn } from '../../../../api/metadata.ts'

function serviceWarnings(spec: UnvalidatedFields<'core.ServiceSpec'>): readonly string[] {
  const { type, clusterIP, sessionAffinity = 'None' } = spec
  const isHeadless = type === 'ClusterIP' && clusterIP === 'None'
  const hasExternal = Array.isArray(spec.externalIPs) && spec.externalIPs.length > 0
  const isElsewhere = type === 'ExternalName'
  const found: readonly (readonly [isSo: boolean, what: string])[] = [
    [
      isHeadless && textIn(spec, 'loadBalancerIP') !== '',
      'spec.loadBalancerIP is ignored for headless services',
    ],
    [isHeadless && hasExternal, 'spec.externalIPs is ignored for headless services'],
    [
      isHeadless && sessionAffinity !== 'None',
      'spec.SessionAffinity is ignored for headless services',
    ],
    [
      hasExternal && !isHeadless && !isElsewhere,
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    ],
    [isElsewhere && hasExternal, 'spec.externalIPs is ignored when spec.type is "ExternalName"'],
    [
      !isElsewhere && textIn(spec, 'externalName') !== '',
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ],
    [
      spec.trafficDistribution === 'PreferClose',
      'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ],
  ]
  return found.flatMap(([isSo, what]) => (isSo ? [what] : []))
}

function addressWarnings(
  { ip }: UnvalidatedFields<'core.EndpointAddress'>,
  at: string,
): readonly string[] {
  const text = textOf(ip)
  const address = text.includes(':') ? parseAddress(text) : undefined
  const canonical = address === undefined ? text : addressText(address)
  if (canonical === text) return []
  return [
    `${at}.ip: IPv6 address "${text}" should be in RFC 5952 canonical format ("${canonical}")`,
  ]
}

function classWarnings(ingress: UnvalidatedFields<'networking.Ingress'>): readonly string[] {
  const isNamed = valueAt(ingress, 'spec.ingressClassName') !== undefined
  if (isNamed || !(CLASS_ANNOTATION in annotationsIn(ingress))) return []
  return [
    `annotation "${CLASS_ANNOTATION}" is deprecated, please use 'spec.ingressClassName' instead`,
  ]
}

/** By `package.Type`. */
export const networkWarnings: ApiWarningRules = {
  'core.EndpointAddress': addressWarnings,
  'core.Service': topologyWarnings,
  'core.ServiceSpec': serviceWarnings,
}

/** The warnings that only a create gets, by `group/Kind`. */
export const newNetworkWarnings = {
  'discovery.k8s.io/EndpointSlice': ({
    addressType,
  }: UnvalidatedFields<'discovery.EndpointSlice'>): readonly string[] =>
    addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [],
  'networking.k8s.io/Ingress': classWarnings,
}
