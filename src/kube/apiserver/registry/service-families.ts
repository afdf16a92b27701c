import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { parseAddress, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { textsIn, withFields } from '../../api/json.ts'
import { invalidValue, type FieldProblem } from '../validation/problem.ts'
import { addressProblems } from '../validation/kinds/network/service-addresses.ts'

const POLICY = 'spec.ipFamilyPolicy'

/** A Service spec with its IP families resolved, or the errors that prevented that. */
export interface ResolvedIpFamilies {
  readonly spec: JsonObject
  readonly problems: readonly FieldProblem[]
}

/**
 * Resolves `ipFamilies` and `ipFamilyPolicy` from the spec and the cluster's families (primary
 * first). The checks run in Kubernetes' order, which clients see in the errors.
 */
export function withFamilies(
  spec: JsonObject,
  before: JsonObject | undefined,
  configured: readonly IpAddressFamily[],
): ResolvedIpFamilies {
  if (spec['type'] === 'ExternalName' || staysAsItIs(spec, before)) return { spec, problems: [] }
  const isBare = spec['clusterIP'] === 'None' && spec['selector'] === undefined
  const policy =
    spec['ipFamilyPolicy'] ??
    before?.['ipFamilyPolicy'] ??
    (isBare ? 'RequireDualStack' : 'SingleStack')
  const asked = withFields(spec, { ipFamilyPolicy: policy })
  const malformed = addressProblems(asked, 'spec')
  if (malformed.length > 0) return { spec, problems: malformed }
  const kept = policy === 'SingleStack' ? withOne(asked, before) : asked
  const addresses = textsIn(kept, 'clusterIPs')
  const given = textsIn(kept, 'ipFamilies')
  const inferred = addresses.slice(given.length).filter((address) => address !== 'None')
  const families = [...given, ...inferred.map((address) => parseAddress(address)?.family ?? '')]
  const problems = [
    ...countProblems(kept, before),
    ...inferred.flatMap((_, at) => {
      const place = given.length + at
      const family = families[place] ?? ''
      if (configured.some((one) => one === family)) return []
      const why = `${family} is not configured on this cluster`
      return [invalidValue(`spec.clusterIPs[${place}]`, kept['clusterIPs'], why)]
    }),
  ]
  if (problems.length > 0) return { spec, problems }
  const missing = isBare ? [] : missingProblems(policy, families, configured)
  // A headless Service without a selector may use families that the cluster does not have.
  const most = isBare ? (['IPv4', 'IPv6'] as const) : configured
  const first = families.length === 0 ? configured.slice(0, 1) : families
  const others = most.filter((family) => !first.includes(family))
  const all = policy === 'SingleStack' || first.length > 1 ? first : [...first, ...others]
  return { spec: withFields(kept, { ipFamilies: all }), problems: missing }
}

/** An unchanged PreferDualStack Service keeps its families when the cluster's families change. */
function staysAsItIs(spec: JsonObject, before: JsonObject | undefined): boolean {
  if (before === undefined) return false
  const named = ['type', 'ipFamilyPolicy', 'clusterIPs', 'ipFamilies']
  const isSame = named.every((name) => isDeepStrictEqual(spec[name], before[name]))
  return isSame && spec['ipFamilyPolicy'] === 'PreferDualStack'
}

/** Switching to SingleStack releases the secondary IP and family without further edits. */
function withOne(spec: JsonObject, before: JsonObject | undefined): JsonObject {
  if (before === undefined) return spec
  const shorter = ['clusterIPs', 'ipFamilies']
    .filter((name) => isDeepStrictEqual(spec[name], before[name]))
    .map((name) => [name, textsIn(spec, name).slice(0, 1)] as const)
    .filter(([, left]) => left.length > 0)
  return withFields(spec, Object.fromEntries(shorter))
}

function countProblems(spec: JsonObject, before: JsonObject | undefined): readonly FieldProblem[] {
  const policy = spec['ipFamilyPolicy']
  const counted = [
    ['clusterIPs', 'cluster IPs', 'cluster IP'],
    ['ipFamilies', 'IP families', 'IP family'],
  ] as const
  return counted.flatMap(([name, all, one]) => {
    const count = textsIn(spec, name).length
    if (policy === 'SingleStack') {
      const why = `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${all} are specified`
      return count === 2 ? [invalidValue(POLICY, policy, why)] : []
    }
    const isLess = count > 0 && count < textsIn(before ?? {}, name).length
    const why = `must be 'SingleStack' to release the secondary ${one}`
    return isLess ? [invalidValue(POLICY, policy, why)] : []
  })
}

function missingProblems(
  policy: JsonValue,
  families: readonly string[],
  configured: readonly IpAddressFamily[],
): readonly FieldProblem[] {
  const isTooMuch = policy === 'RequireDualStack' && configured.length < 2
  const why = 'this cluster is not configured for dual-stack services'
  return [
    ...(isTooMuch ? [invalidValue(POLICY, policy, why)] : []),
    ...families.flatMap((family, at) => {
      if (configured.some((one) => one === family)) return []
      return [invalidValue(`spec.ipFamilies[${at}]`, family, 'not configured on this cluster')]
    }),
  ]
}
