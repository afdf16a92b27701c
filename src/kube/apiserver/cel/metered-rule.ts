import type { ASTNode } from '@marcbachmann/cel-js'
import { argumentAt, around, edited, nodesIn, type Insert } from './edited-rule.ts'

const PREDICATES = new Set(['all', 'exists', 'exists_one', 'filter'])
/** Operators and methods whose cost grows with the size of their operands. */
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
 * Instruments a rule to charge the cost budget: one step per loop iteration, and inside loops the
 * size of every string or list that is scanned. CEL has only these five looping macros, so no rule
 * can run long uncharged. `matches` is replaced by its metered version.
 */
export function metered(text: string, tree: ASTNode): string {
  return edited(text, insertsOf(text, tree, false))
}

function* insertsOf(text: string, node: ASTNode, isInLoop: boolean): Generator<Insert, void, void> {
  if (isInLoop && THROUGH.has(node.op)) {
    for (const operand of nodesIn(node.args)) yield* around(operand, 'paid(', ')')
  }
  if (node.op !== 'rcall') {
    // `has` accepts only a field selection, so its argument cannot be wrapped.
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
    // The second argument runs on each iteration: a predicate, or the result of a two-argument
    // `map`.
    const isMade = name === 'map' && args.length === 2
    const body = argumentAt(text, node, 1)
    yield* around(body, `step() ? ${isMade ? 'dyn' : ''}(`, `) : ${isMade ? 'dyn(null)' : 'false'}`)
  }
  yield* insertsOf(text, receiver, isInLoop)
  for (const inner of args) yield* insertsOf(text, inner, isInLoop || isLoop)
}
