import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { isObject, objectsOf, textOf } from '../../../api/json.ts'
import { boundsOf, parseNetwork, type Network } from '../../../api/addresses.ts'
import { endpointAddress, networkProblem } from './addresses.ts'
import { labelProblem, subdomainProblem } from '../names.ts'
import {
  duplicate,
  forbidden,
  invalidValue,
  required,
  type Problem,
  type TypeRule,
} from '../problem.ts'
import { repeats } from '../repeated-names.ts'
import { serviceProblems } from './services.ts'

function hostProblems({ host }: JsonObject, at: string): readonly Problem[] {
  const name = textOf(host)
  if (name === '') return []
  const place = `${at}.host`
  if (/^[\d.]+$|:/.test(name)) {
    return [invalidValue(place, name, 'must be a DNS name, not an IP address')]
  }
  const why = subdomainProblem(name.replace(/^\*\./, ''))
  return why === undefined ? [] : [invalidValue(place, name, why)]
}

/** Exact and Prefix paths are matched by segment, so they may not contain ambiguous segments. */
function pathProblems({ path, pathType }: JsonObject, at: string): readonly Problem[] {
  const text = textOf(path)
  const isFree = pathType === 'ImplementationSpecific'
  const isAbsolute = text.startsWith('/') || (isFree && text === '')
  const steps = isFree ? [] : ['//', '/./', '/../', '%2f', '%2F']
  const ends = isFree ? [] : ['/..', '/.']
  return [
    ...(isAbsolute ? [] : ['must be an absolute path']),
    ...steps.filter((step) => text.includes(step)).map((step) => `must not contain '${step}'`),
    ...ends.filter((end) => text.endsWith(end)).map((end) => `cannot end with '${end}'`),
  ].map((why) => invalidValue(`${at}.path`, text, why))
}

function backendProblems({ service, resource }: JsonObject, at: string): readonly Problem[] {
  if (isObject(service) && isObject(resource)) {
    return [invalidValue(at, '', 'cannot set both resource and service backends')]
  }
  if (!isObject(service)) {
    const why = 'resource or service backend is required'
    return isObject(resource) ? [] : [invalidValue(at, '', why)]
  }
  const { port } = service
  const { name, number } = isObject(port) ? port : {}
  if (name !== undefined && number !== undefined) {
    return [invalidValue(at, '', 'cannot set both port name & port number')]
  }
  const isNone = name === undefined && number === undefined
  return isNone ? [required(at, 'port name or number is required')] : []
}

function ingressProblems({ defaultBackend, rules }: JsonObject, at: string): readonly Problem[] {
  if (objectsOf(rules).length > 0 || isObject(defaultBackend)) return []
  return [invalidValue(at, [], 'either `defaultBackend` or `rules` must be specified')]
}

function peerProblems(peer: JsonObject, at: string): readonly Problem[] {
  const given = Object.values(peer).filter(isObject).length
  if (given === 0) return [required(at, 'must specify a peer')]
  const isMixed = given > 1 && isObject(peer['ipBlock'])
  return isMixed ? [forbidden(at, 'may not specify both ipBlock and another peer')] : []
}

function portRangeProblems({ port, endPort }: JsonObject, at: string): readonly Problem[] {
  if (endPort === undefined) return []
  const why =
    port === undefined
      ? 'may not be specified when `port` is not specified'
      : typeof port === 'string'
        ? 'may not be specified when `port` is non-numeric'
        : Number(endPort) < Number(port)
          ? 'must be greater than or equal to `port`'
          : undefined
  return why === undefined ? [] : [invalidValue(`${at}.endPort`, endPort, why)]
}

function blockProblems({ cidr, except }: JsonObject, at: string): readonly Problem[] {
  const whole = parseNetwork(textOf(cidr))
  const parts = Array.isArray(except) ? (except as readonly JsonValue[]) : []
  return parts.flatMap((one, index) => {
    const part = parseNetwork(textOf(one))
    const why =
      part === undefined
        ? networkProblem(textOf(one))
        : whole !== undefined && !isPartOf(part, whole)
          ? 'must be a strict subset of `cidr`'
          : undefined
    return why === undefined ? [] : [invalidValue(`${at}.except[${index}]`, one, why)]
  })
}

function isPartOf(part: Network, whole: Network): boolean {
  const [first, last] = boundsOf(part)
  const [low, high] = boundsOf(whole)
  const isWithin = part.address.family === whole.address.family && first >= low && last <= high
  return isWithin && part.length > whole.length
}

function endpointProblems({ addresses }: JsonObject, at: string): readonly Problem[] {
  const isNone = !Array.isArray(addresses) || addresses.length === 0
  return isNone ? [required(`${at}.addresses`, 'must contain at least 1 address')] : []
}

function sliceProblems({ addressType, endpoints }: JsonObject): readonly Problem[] {
  // FQDN endpoints are not checked: the API server never connects to them.
  if (addressType === 'FQDN') return []
  return objectsOf(endpoints).flatMap(({ addresses }, index) => {
    const all = Array.isArray(addresses) ? (addresses as readonly JsonValue[]) : []
    return all.flatMap((address, at) => {
      const isOther = addressType === (textOf(address).includes(':') ? 'IPv4' : 'IPv6')
      const why =
        endpointAddress(address) ??
        (isOther ? `must be an ${textOf(addressType)} address` : undefined)
      const place = `endpoints[${index}].addresses[${at}]`
      return why === undefined ? [] : [invalidValue(place, address, why)]
    })
  })
}

/** The empty name must be unique too. */
function slicePortProblems({ ports }: JsonObject): readonly Problem[] {
  const names = objectsOf(ports).map(({ name }) => textOf(name))
  return repeats(names).map(([at, name]) => duplicate(`ports[${at}].name`, name))
}

function subsetProblems(subset: JsonObject, at: string): readonly Problem[] {
  const isSome = 'addresses' in subset || 'notReadyAddresses' in subset
  return [
    ...(isSome ? [] : [required(at, 'must specify `addresses` or `notReadyAddresses`')]),
    ...objectsOf(subset['ports']).flatMap((port, index, all) => {
      return all.length === 1 || 'name' in port ? [] : [required(`${at}.ports[${index}].name`)]
    }),
  ]
}

function zoneProblems({ name }: JsonObject, at: string): readonly Problem[] {
  const why = labelProblem(textOf(name))
  return why === undefined ? [] : [invalidValue(`${at}.name`, name, why)]
}

export const networkingRules: Readonly<Record<string, TypeRule>> = {
  'core.EndpointSubset': subsetProblems,
  'core.ServiceSpec': serviceProblems,
  'discovery.Endpoint': endpointProblems,
  'discovery.EndpointSlice': (slice) => [...sliceProblems(slice), ...slicePortProblems(slice)],
  'discovery.ForZone': zoneProblems,
  'networking.HTTPIngressPath': pathProblems,
  'networking.IngressBackend': backendProblems,
  'networking.IngressRule': hostProblems,
  'networking.IngressSpec': ingressProblems,
  'networking.IPBlock': blockProblems,
  'networking.NetworkPolicyPeer': peerProblems,
  'networking.NetworkPolicyPort': portRangeProblems,
}
