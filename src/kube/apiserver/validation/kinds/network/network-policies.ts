import { isObject, textOf, textsOf, type UnvalidatedFields } from '../../fields.ts'
import { boundsOf, parseNetwork, type ParsedCidr } from '../../../../../base/net/addresses.ts'
import { forbidden, invalidIf, invalidValue, required } from '../../problem.ts'
import type { FieldProblems, TypeValidationRules } from '../../problem.ts'
import { networkProblem } from '../addresses.ts'

function policyTypeProblems(
  { policyTypes }: UnvalidatedFields<'networking.NetworkPolicySpec'>,
  at: string,
): FieldProblems {
  const types = textsOf(policyTypes)
  const why = 'may not specify more than two policyTypes'
  return types.length > 2 ? [invalidValue(`${at}.policyTypes`, types, why)] : []
}

function peerProblems(
  peer: UnvalidatedFields<'networking.NetworkPolicyPeer'>,
  at: string,
): FieldProblems {
  const given = Object.values(peer).filter(isObject).length
  if (given === 0) return [required(at, 'must specify a peer')]
  const isMixed = given > 1 && isObject(peer.ipBlock)
  return isMixed ? [forbidden(at, 'may not specify both ipBlock and another peer')] : []
}

function rangeProblems(
  { port, endPort }: UnvalidatedFields<'networking.NetworkPolicyPort'>,
  at: string,
): FieldProblems {
  if (endPort === undefined) return []
  if (typeof port !== 'number') {
    const state = port === undefined ? 'not specified' : 'non-numeric'
    return [invalidValue(at, endPort, `may not be specified when \`port\` is ${state}`)]
  }
  // Kubernetes shows the start of the range here.
  const why = 'must be greater than or equal to `port`'
  return endPort < port ? [invalidValue(at, port, why)] : []
}

function blockProblems(
  { cidr, except }: UnvalidatedFields<'networking.IPBlock'>,
  at: string,
): FieldProblems {
  const whole = parseNetwork(textOf(cidr))
  if (whole === undefined) return []
  return textsOf(except).flatMap((text, index) => {
    const part = parseNetwork(text)
    const isInside = part !== undefined && isPartOf(part, whole)
    const why = networkProblem(text) ?? (isInside ? undefined : 'must be a strict subset of `cidr`')
    return invalidIf(`${at}.except[${index}]`, text, why)
  })
}

function isPartOf(part: ParsedCidr, whole: ParsedCidr): boolean {
  const [first, last] = boundsOf(part)
  const [low, high] = boundsOf(whole)
  const isWithin = part.address.family === whole.address.family && first >= low && last <= high
  return isWithin && part.length > whole.length
}

/** By `package.Type`. */
export const networkPolicyRules: TypeValidationRules = {
  'networking.IPBlock': blockProblems,
  'networking.NetworkPolicyPeer': peerProblems,
  'networking.NetworkPolicyPort': (port, at) => rangeProblems(port, `${at}.endPort`),
  'networking.NetworkPolicySpec': policyTypeProblems,
}
