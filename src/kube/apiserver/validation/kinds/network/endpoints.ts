import {
  entriesOf,
  objectsOf,
  textIn,
  textOf,
  textsOf,
  type UnvalidatedFields,
} from '../../fields.ts'
import { addressText, parseAddress } from '../../../../../base/net/addresses.ts'
import { labelValueProblem, subdomainProblem } from '../../names.ts'
import {
  duplicate,
  invalidIf,
  invalidValue,
  required,
  tooMany,
  unsupported,
} from '../../problem.ts'
import type { FieldProblems, TypeValidationRules } from '../../problem.ts'
import { repeatedNames, repeats } from '../../repeated-names.ts'
import { addressProblem, endpointAddress } from '../addresses.ts'

const ADDRESS_TYPES = ['FQDN', 'IPv4', 'IPv6']
const ENDPOINTS_MAX = 1000
const ADDRESSES_MAX = 100
const PORTS_MAX = 20_000
const HINTS_MAX = 8

function subsetProblems(
  subset: UnvalidatedFields<'core.EndpointSubset'>,
  at: string,
): FieldProblems {
  const isSome = subset.addresses !== undefined || subset.notReadyAddresses !== undefined
  return [
    ...(isSome ? [] : [required(at, 'must specify `addresses` or `notReadyAddresses`')]),
    ...objectsOf(subset.ports).flatMap((port, index, all) => {
      return all.length === 1 || port.name !== undefined
        ? []
        : [required(`${at}.ports[${index}].name`)]
    }),
  ]
}

function targetProblems(ip: string, at: string): FieldProblems {
  return [addressProblem(ip), endpointAddress(ip)].flatMap((why) => invalidIf(at, ip, why))
}

function sliceProblems(slice: UnvalidatedFields<'discovery.EndpointSlice'>): FieldProblems {
  const type = textIn(slice, 'addressType')
  const endpoints = objectsOf(slice.endpoints)
  // The empty name must be unique too.
  const portNames = objectsOf(slice.ports).map(({ name }) => textOf(name))
  const isKnown = type === '' || ADDRESS_TYPES.includes(type)
  return [
    ...(isKnown ? [] : [unsupported('addressType', type, ADDRESS_TYPES)]),
    ...atMost(ENDPOINTS_MAX, endpoints, 'endpoints'),
    ...endpoints.flatMap(({ addresses }, index) =>
      addressListProblems(type, textsOf(addresses), `endpoints[${index}].addresses`),
    ),
    ...atMost(PORTS_MAX, portNames, 'ports'),
    ...repeats(portNames).map(([at, name]) => duplicate(`ports[${at}].name`, name)),
  ]
}

function addressListProblems(type: string, all: readonly string[], at: string): FieldProblems {
  if (all.length === 0) return [required(at, 'must contain at least 1 address')]
  if (!ADDRESS_TYPES.includes(type)) return []
  const wrong = all.flatMap((text, index) => {
    const place = `${at}[${index}]`
    if (type === 'FQDN') return invalidIf(place, text, domainProblem(text))
    const address = parseAddress(text)
    const why = addressProblem(text)
    if (address === undefined || why !== undefined) return invalidIf(place, text, why)
    const canonical = addressText(address)
    if (type === 'IPv6' && text !== canonical) {
      return [invalidValue(place, text, `must be in canonical form ("${canonical}")`)]
    }
    return [
      ...(address.family === type ? [] : [invalidValue(at, text, `must be an ${type} address`)]),
      ...invalidIf(place, text, endpointAddress(text)),
    ]
  })
  return [...atMost(ADDRESSES_MAX, all, at), ...wrong]
}

function domainProblem(text: string): string | undefined {
  const name = text.replace(/\.$/, '')
  const why = 'should be a domain with at least two segments separated by dots'
  return subdomainProblem(name) ?? (name.includes('.') ? undefined : why)
}

function hintProblems(
  hints: UnvalidatedFields<'discovery.EndpointHints'>,
  at: string,
): FieldProblems {
  const rules = { forZones: labelValueProblem, forNodes: subdomainProblem }
  return entriesOf(rules).flatMap(([list, rule]) => {
    const items = objectsOf(hints[list])
    const place = `${at}.${list}`
    const wrong = items.flatMap(({ name }, index) => {
      return invalidIf(`${place}[${index}].name`, textOf(name), rule(textOf(name)))
    })
    return [...atMost(HINTS_MAX, items, place), ...repeatedNames(items, place), ...wrong]
  })
}

function atMost(countMax: number, { length }: readonly unknown[], at: string): FieldProblems {
  return length > countMax ? [tooMany(at, length, countMax)] : []
}

/** By `package.Type`. */
export const endpointRules: TypeValidationRules = {
  'core.EndpointAddress': ({ ip }, at) => targetProblems(textOf(ip), `${at}.ip`),
  'core.EndpointSubset': subsetProblems,
  'discovery.EndpointHints': hintProblems,
  'discovery.EndpointSlice': sliceProblems,
}
