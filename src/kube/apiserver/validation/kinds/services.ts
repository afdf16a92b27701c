import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { isMapped, parseAddress, parseNetwork } from '../../../api/addresses.ts'
import { isObject, objectsOf, partOf, textIn, textOf } from '../../../api/json.ts'
import { labelProblems } from '../label-rules.ts'
import { labelKeyProblem, subdomainProblem } from '../names.ts'
import { repeatedNames } from '../repeated-names.ts'
import {
  duplicate,
  forbidden,
  invalidValue,
  required,
  unsupported,
  type Problem,
} from '../problem.ts'
import { isHealthChecked, isExternallyAccessible } from '../../registry/service-values.ts'

const AFFINITY_SECONDS_MAX = 86_400
const DISTRIBUTIONS = ['PreferClose', 'PreferSameZone', 'PreferSameNode']

/** The cross-field validation of a Service spec. */
export function serviceProblems(spec: JsonObject, at: string): readonly Problem[] {
  return [
    ...typeProblems(spec, at),
    ...portProblems(spec, at),
    ...labelProblems(`${at}.selector`, spec['selector']),
    ...affinityProblems(spec, at),
    ...(spec['type'] === 'ExternalName' ? [] : addressProblems(spec, at)),
    ...balancerProblems(spec, at),
    ...trafficProblems(spec, at),
  ]
}

/** Checks the fields that the Service type requires or forbids. */
function typeProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { type } = spec
  const isHeadless = spec['clusterIP'] === 'None'
  if (type !== 'ExternalName') {
    const isNone = objectsOf(spec['ports']).length === 0 && !isHeadless
    const why = `may not be set to 'None' for ${textOf(type)} services`
    const isWrong = isHeadless && (type === 'NodePort' || type === 'LoadBalancer')
    return [
      ...(isNone ? [required(`${at}.ports`)] : []),
      ...(isWrong ? [invalidValue(`${at}.clusterIPs[0]`, 'None', why)] : []),
    ]
  }
  const useless = ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy']
    .filter((name) => spec[name] !== undefined)
    .map((name) => forbidden(`${at}.${name}`, 'may not be set for ExternalName services'))
  const name = textIn(spec, 'externalName').replace(/\.$/, '')
  const why = name === '' ? undefined : subdomainProblem(name)
  return [
    ...useless,
    ...(name === '' ? [required(`${at}.externalName`)] : []),
    ...(why === undefined ? [] : [invalidValue(`${at}.externalName`, name, why)]),
  ]
}

function portProblems(spec: JsonObject, at: string): readonly Problem[] {
  const ports = objectsOf(spec['ports'])
  const found: Problem[] = [...repeatedNames(ports, `${at}.ports`)]
  const seen = new Set<string>()
  const isNew = (...what: readonly (JsonValue | undefined)[]): boolean => {
    const text = what.map(textOf).join('/')
    return !seen.has(text) && seen.add(text).has(text)
  }
  for (const [index, port] of ports.entries()) {
    const place = `${at}.ports[${index}]`
    const { protocol = 'TCP', port: number = 0, nodePort } = port
    if (ports.length > 1 && textIn(port, 'name') === '') found.push(required(`${place}.name`))
    if (spec['type'] === 'ClusterIP' && nodePort !== undefined) {
      found.push(forbidden(`${place}.nodePort`, "may not be used when `type` is 'ClusterIP'"))
    }
    if (nodePort !== undefined && !isNew('node', protocol, nodePort)) {
      found.push(duplicate(`${place}.nodePort`, nodePort))
    }
    if (!isNew(protocol, number)) found.push(duplicate(place, { protocol, port: number }))
  }
  return found
}

function affinityProblems(spec: JsonObject, at: string): readonly Problem[] {
  const place = `${at}.sessionAffinityConfig`
  const config = spec['sessionAffinityConfig']
  if (spec['sessionAffinity'] !== 'ClientIP') {
    const why = 'must not be set when session affinity is None'
    return isObject(config) ? [forbidden(place, why)] : []
  }
  const { timeoutSeconds } = partOf(isObject(config) ? config : {}, 'clientIP')
  const seconds = Number(timeoutSeconds ?? 0)
  if (seconds > 0 && seconds <= AFFINITY_SECONDS_MAX) return []
  const why = `must be greater than 0 and less than ${AFFINITY_SECONDS_MAX}`
  return [invalidValue(`${place}.clientIP.timeoutSeconds`, seconds, why)]
}

/** Validates `clusterIP`, `clusterIPs` and `ipFamilies`. */
export function addressProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { clusterIP, clusterIPs, ipFamilies } = spec
  const place = `${at}.clusterIPs`
  const all = Array.isArray(clusterIPs) ? (clusterIPs as readonly string[]) : []
  const families = Array.isArray(ipFamilies) ? (ipFamilies as readonly string[]) : []
  const whole = (why: string): Problem => invalidValue(place, all, why)
  const found: Problem[] = []
  if (clusterIP === undefined && all.length > 0) {
    found.push(whole('must be empty when `clusterIP` is not specified'))
  }
  if (clusterIP !== undefined && all.length === 0) found.push(required(place))
  if (clusterIP !== undefined && all.length > 0 && all[0] !== clusterIP) {
    found.push(whole('first value must match `clusterIP`'))
  }
  if (families.length === 2 && families[0] === families[1]) {
    found.push(duplicate(`${at}.ipFamilies[1]`, families[1] ?? ''))
  }
  if (all[0] === 'None') {
    return all.length === 1 ? found : [...found, whole("'None' must be the first and only value")]
  }
  const malformed = all.flatMap((address, index) => ipProblems(address, `${place}[${index}]`))
  if (all.length > 2) found.push(whole('may only hold up to 2 values'))
  if (malformed.length > 0) return [...found, ...malformed]
  const own = all.map((address) => parseAddress(address)?.family)
  if (new Set(own).size < own.length) {
    found.push(whole('may specify no more than one IP for each IP family'))
  }
  const wrong = all.flatMap((address, index) => {
    const family = families[index]
    if (family === undefined || family === own[index]) return []
    const why = `expected an ${family} value as indicated by \`ipFamilies[${index}]\``
    return [invalidValue(`${place}[${index}]`, address, why)]
  })
  return [...found, ...wrong]
}

function ipProblems(text: string, at: string): readonly Problem[] {
  const address = parseAddress(text)
  if (address === undefined) {
    const why = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
    return [invalidValue(at, text, why)]
  }
  const why = 'must not be an IPv4-mapped IPv6 address'
  return isMapped(address) ? [invalidValue(at, text, why)] : []
}

function balancerProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { loadBalancerSourceRanges: sources, loadBalancerClass } = spec
  const ranges = Array.isArray(sources) ? (sources as readonly string[]) : []
  // Kubernetes capitalizes this field path too.
  const place = `${at}.LoadBalancerSourceRanges`
  const malformed = ranges.flatMap((range, index) => {
    if (parseNetwork(range.trim()) !== undefined) return []
    const why = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
    return [invalidValue(`${place}[${index}]`, range.trim(), why)]
  })
  if (spec['type'] === 'LoadBalancer') {
    const name = textOf(loadBalancerClass)
    const why = loadBalancerClass === undefined ? undefined : labelKeyProblem(name)
    const own = why === undefined ? [] : [invalidValue(`${at}.loadBalancerClass`, name, why)]
    return [...malformed, ...own]
  }
  const useless = ['allocateLoadBalancerNodePorts', 'loadBalancerClass'].filter(
    (name) => spec[name] !== undefined,
  )
  const why = "may only be used when `type` is 'LoadBalancer'"
  return [
    ...(ranges.length > 0 ? [forbidden(place, why)] : []),
    ...malformed,
    ...useless.map((name) => forbidden(`${at}.${name}`, why)),
  ]
}

function trafficProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { externalTrafficPolicy, healthCheckNodePort, trafficDistribution } = spec
  const found: Problem[] = []
  if (externalTrafficPolicy !== undefined && !isExternallyAccessible(spec)) {
    const why = 'may only be set for externally-accessible services'
    found.push(invalidValue(`${at}.externalTrafficPolicy`, externalTrafficPolicy, why))
  }
  if (healthCheckNodePort !== undefined && !isHealthChecked(spec)) {
    const why =
      "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
    found.push(invalidValue(`${at}.healthCheckNodePort`, healthCheckNodePort, why))
  }
  const distribution = textOf(trafficDistribution)
  if (trafficDistribution !== undefined && !DISTRIBUTIONS.includes(distribution)) {
    found.push(unsupported(`${at}.trafficDistribution`, distribution, DISTRIBUTIONS))
  }
  return found
}

/** Validates a Service update. IPs and families are immutable, except through type ExternalName. */
export function serviceUpdateProblems(service: JsonObject, live: JsonObject): readonly Problem[] {
  const spec = partOf(service, 'spec')
  const before = partOf(live, 'spec')
  const found: Problem[] = []
  if (spec['type'] === 'LoadBalancer' && before['type'] === 'LoadBalancer') {
    const { loadBalancerClass } = spec
    if (loadBalancerClass !== before['loadBalancerClass']) {
      const why = 'may not change once set'
      found.push(invalidValue('spec.loadBalancerClass', loadBalancerClass, why))
    }
  }
  if (isHealthChecked(spec) && isHealthChecked(before)) {
    const isSame = spec['healthCheckNodePort'] === before['healthCheckNodePort']
    if (!isSame) found.push(forbidden('spec.healthCheckNodePort', 'field is immutable'))
  }
  if (spec['type'] === 'ExternalName' || before['type'] === 'ExternalName') return found
  const isHeadless = (one: JsonObject): boolean => one['clusterIP'] === 'None'
  const names = [
    ...(isHeadless(spec) && isHeadless(before) ? [] : ['clusterIPs']),
    ...(isHeadless(spec) || isHeadless(before) ? [] : ['ipFamilies']),
  ]
  return [...names.flatMap((name) => listChangeProblems(name, spec, before)), ...found]
}

/** The secondary value may be added or removed; the primary is immutable. */
function listChangeProblems(
  name: string,
  spec: JsonObject,
  before: JsonObject,
): readonly Problem[] {
  const [now, had] = [spec[name], before[name]].map((value): readonly JsonValue[] => {
    return Array.isArray(value) ? value : []
  }) as [readonly JsonValue[], readonly JsonValue[]]
  const shared = Math.min(now.length, had.length)
  // If the length changes, only the first value is compared.
  const checked = now.length === had.length ? shared : Math.min(shared, 1)
  return Array.from({ length: checked }, (_, at) => at)
    .filter((at) => !isDeepStrictEqual(now[at], had[at]))
    .map((at) => invalidValue(`spec.${name}[${at}]`, now, 'may not change once set'))
}
