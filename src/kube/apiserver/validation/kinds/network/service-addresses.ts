import { textsOf, type UnvalidatedFields } from '../../fields.ts'
import { parseAddress } from '../../../../../base/net/addresses.ts'
import { duplicate, invalidIf, invalidValue, required, unsupported } from '../../problem.ts'
import type { FieldProblem, FieldProblems } from '../../problem.ts'
import { repeats } from '../../repeated-names.ts'
import { addressProblem } from '../addresses.ts'

const FAMILIES = ['IPv4', 'IPv6']

/** Validates `clusterIP`, `clusterIPs` and `ipFamilies`. */
export function addressProblems(
  spec: UnvalidatedFields<'core.ServiceSpec'>,
  at: string,
): FieldProblems {
  const { clusterIP, clusterIPs, ipFamilies } = spec
  const place = `${at}.clusterIPs`
  const all = textsOf(clusterIPs)
  const families = textsOf(ipFamilies)
  const whole = (why: string): FieldProblem => invalidValue(place, all, why)
  const found: FieldProblem[] = []
  if (clusterIP === undefined && all.length > 0) {
    found.push(whole('must be empty when `clusterIP` is not specified'))
  }
  if (clusterIP !== undefined && all.length === 0) found.push(required(place))
  if (clusterIP !== undefined && all.length > 0 && all[0] !== clusterIP) {
    found.push(whole('first value must match `clusterIP`'))
  }
  found.push(...familyListProblems(families, `${at}.ipFamilies`))
  if (all[0] === 'None') {
    return all.length === 1 ? found : [...found, whole("'None' must be the first and only value")]
  }
  const malformed = all.flatMap((address, index) =>
    invalidIf(`${place}[${index}]`, address, addressProblem(address)),
  )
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

function familyListProblems(families: readonly string[], at: string): FieldProblems {
  return [
    ...families.flatMap((family, index) =>
      FAMILIES.includes(family) ? [] : [unsupported(`${at}[${index}]`, family, FAMILIES)],
    ),
    ...repeats(families).map(([index, family]) => duplicate(`${at}[${index}]`, family)),
  ]
}
