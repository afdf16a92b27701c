import type { ASTNode } from '@marcbachmann/cel-js'
import { argumentAt, around, edited, nodesIn, type Insert } from './edited-rule.ts'

const PREDICATES = new Set(['all', 'exists', 'exists_one', 'filter'])
/** What goes through its operands, and the methods that go through what they are called on. */
const THROUGH = new Set(['in', '==', '!=', '+'])
const METHODS = new Set([
  'size',
  'contains',
  'indexOf',
  'lastIndexOf',
  'lowerAscii',
  'upperAscii',
  'trim',
  'split',
  'join',
  'substring',
  'endsWith',
  'startsWith',
])

/**
 * The rule with a price: each step of a loop asks for it first, and what looks at whole texts and
 * lists within a loop pays by their size. The loops of CEL are these five, so no rule can run on
 * without paying. Patterns are matched by the function that has a price.
 */
export function metered(text: string, tree: ASTNode): string {
  return edited(text, insertsOf(text, tree, false))
}

function* insertsOf(text: string, node: ASTNode, isInLoop: boolean): Generator<Insert, void, void> {
  if (isInLoop && THROUGH.has(node.op)) {
    for (const operand of nodesIn(node.args)) yield* around(operand, 'paid(', ')')
  }
  if (node.op !== 'rcall') {
    // It asks for a field and takes nothing else.
    if (node.op === 'call' && node.args[0] === 'has') return
    for (const inner of nodesIn(node.args)) yield* insertsOf(text, inner, isInLoop)
    return
  }
  const [name, receiver, args] = node.args
  const isLoop = args.length > 1 && (PREDICATES.has(name) || name === 'map')
  if (isInLoop && METHODS.has(name)) yield* around(receiver, 'paid(', ')')
  if (name === 'matches' && args[0] !== undefined) {
    const at = text.lastIndexOf(name, args[0].start)
    if (at >= receiver.end) yield { at, text: 'matchesInTime', length: name.length, isEnd: false }
  } else if (isLoop) {
    // What is asked at each step comes second; it may be what the step makes.
    const isMade = name === 'map' && args.length === 2
    const body = argumentAt(text, node, 1)
    yield* around(body, `step() ? ${isMade ? 'dyn' : ''}(`, `) : ${isMade ? 'dyn(null)' : 'false'}`)
  }
  yield* insertsOf(text, receiver, isInLoop)
  for (const inner of args) yield* insertsOf(text, inner, isInLoop || isLoop)
}
