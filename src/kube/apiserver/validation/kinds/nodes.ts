import { isDeepStrictEqual } from 'node:util'
import type { JsonObject } from '../../../../proto/index.ts'
import { objectsOf, partOf, textIn, textsOf } from '../../../api/json.ts'
import { familyProblems } from './addresses.ts'
import { labelValueProblem } from '../names.ts'
import { duplicate, forbidden, invalidValue, type Problem, type TypeRule } from '../problem.ts'

/** Kubernetes reports taint errors under `metadata.taints`. */
function taintProblems(node: JsonObject): readonly Problem[] {
  const known = new Set<string>()
  return objectsOf(partOf(node, 'spec')['taints']).flatMap((taint, index) => {
    const at = `metadata.taints[${index}]`
    const name = `${textIn(taint, 'key')}:${textIn(taint, 'effect')}`
    const isTwice = known.has(name)
    known.add(name)
    const wrong = labelValueProblem(textIn(taint, 'value'))
    const why = 'taints must be unique by key and effect pair'
    return [
      ...(wrong === undefined ? [] : [invalidValue(`${at}.value`, taint['value'], wrong)]),
      ...(isTwice ? [duplicate(at, taint, why)] : []),
    ]
  })
}

/** `podCIDRs` and `providerID` may be set after creation, but only once. */
export function nodeUpdateProblems(node: JsonObject, live: JsonObject): readonly Problem[] {
  const now = partOf(node, 'spec')
  const before = partOf(live, 'spec')
  const isKept = (name: string): boolean =>
    !(name in before) || isDeepStrictEqual(now[name], before[name])
  const moved = 'node updates may not change podCIDR except from "" to valid'
  const other = `field cannot be ${'providerID' in now ? 'modified' : 'cleared'} once set`
  return [
    ...(isKept('podCIDRs') ? [] : [forbidden('spec.podCIDRs', moved)]),
    ...(isKept('providerID') ? [] : [invalidValue('spec.providerID', null, other)]),
  ]
}

export const nodeRules: Readonly<Record<string, TypeRule>> = {
  'core.Node': taintProblems,
  'core.NodeSpec': ({ podCIDRs }, at) =>
    familyProblems(textsOf(podCIDRs), 'CIDR', `${at}.podCIDRs`),
}
