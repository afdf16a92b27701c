import { CelError, type CelCompileIssue } from '../errors.ts'
import { formatProblem } from '../library/string-format.ts'
import { isValidPattern } from '../library/regex.ts'
import { parseCelDuration, parseTimestamp } from '../library/time-text.ts'
import type { CelCallNode, CelListItem, CelNode } from '../syntax/tree.ts'
import type { CelCheckedExpression } from './checker.ts'
import { DYN, isSameType, paramOf, typeText, type CelType } from './types.ts'

/** Kubernetes' checks of literals: items have one type, and patterns and times are valid. */
export function literalIssues(
  { types }: CelCheckedExpression,
  mixesDyn: boolean,
): readonly CelCompileIssue[] {
  const issues: CelCompileIssue[] = []
  // The arguments of `format` may mix types. Parents come first in this order.
  const exempt = new Set<CelNode>()
  for (const node of [...types.keys()].toReversed()) {
    if (node.kind === 'call') {
      issues.push(...argumentIssues(node, types))
      if (node.name === 'format' || exempt.has(node)) for (const arg of node.args) exempt.add(arg)
    }
    if (node.kind !== 'list' && node.kind !== 'map') continue
    if (node.kind === 'map' && node.typeName !== undefined) continue
    if (exempt.has(node)) for (const { value } of node.items) exempt.add(value)
    else issues.push(...mixedItems(node.items, types, mixesDyn))
    if (node.kind === 'map') {
      const keys = node.items.map(({ key }) => ({ value: key, isOptional: false }))
      issues.push(...mixedItems(keys, types, mixesDyn))
    }
  }
  return issues
}

function mixedItems(
  items: readonly CelListItem[],
  types: ReadonlyMap<CelNode, CelType>,
  mixesDyn: boolean,
): readonly CelCompileIssue[] {
  let first: CelType | undefined
  for (const { value, isOptional } of items) {
    const given = types.get(value) ?? DYN
    const type = isOptional ? paramOf(given) : given
    if (mixesDyn && hasDyn(type)) continue
    first ??= type
    if (isSameType(first, type)) continue
    const message = `expected type '${typeText(first)}' but found '${typeText(type)}'`
    return [{ at: value.at, message }]
  }
  return []
}

function hasDyn({ name, params }: CelType): boolean {
  return name === DYN.name || params.some(hasDyn)
}

function argumentIssues(
  { name, isMember, args, at }: CelCallNode,
  types: ReadonlyMap<CelNode, CelType>,
): readonly CelCompileIssue[] {
  const [first, second] = args
  const given = isMember && name !== 'format' ? second : first
  if (given?.kind !== 'literal' || typeof given.value !== 'string') return []
  const text = given.value
  if (name === 'format' && second?.kind === 'list') {
    const names = second.items.map(({ value }) => (types.get(value) ?? DYN).name)
    const message = formatProblem(text, names)
    return message === undefined ? [] : [{ at, message }]
  }
  const isInvalid =
    (name === 'duration' && fails(() => parseCelDuration(text))) ||
    (name === 'timestamp' && fails(() => parseTimestamp(text))) ||
    (['matches', 'find', 'findAll'].includes(name) && isMember && !isValidPattern(text))
  return isInvalid ? [{ at: given.at, message: `invalid ${name} argument` }] : []
}

function fails(read: () => unknown): boolean {
  try {
    return read() === undefined
  } catch (error) {
    if (error instanceof CelError) return true
    throw error
  }
}
