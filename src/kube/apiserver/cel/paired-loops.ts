import type { ASTNode } from '@marcbachmann/cel-js'
import { argumentAt, around, edited, nodesIn, type Insert, type MethodCall } from './edited-rule.ts'

type Call = Extract<ASTNode, { readonly op: 'call' }>

/** The one-variable macro that iterates over the pairs, and the function that builds the result. */
interface PlainLoop {
  readonly name: string
  readonly maker?: string
  /** Whether the body yields the new value for the same key, rather than whole entries. */
  readonly keepsKey?: boolean
}

/** The two-variable comprehensions, over keys or indexes and their values. */
const LOOPS: Readonly<Record<string, PlainLoop>> = {
  all: { name: 'all' },
  exists: { name: 'exists' },
  exists_one: { name: 'exists_one' },
  existsOne: { name: 'exists_one' },
  transformList: { name: 'map' },
  transformMap: { name: 'map', maker: 'mapOfPairs', keepsKey: true },
  transformMapEntry: { name: 'map', maker: 'mapOfMaps' },
}

/**
 * Rewrites a rule to the one-variable macros, the only ones that the CEL engine has. `l.all(i, v, i
 * < v)` iterates over `pairs(l)`, and is metered like any loop. `l.sortBy(v, v.size)` sorts pairs
 * of item and key. `has` is rewritten too.
 */
export function withPlainLoops(text: string, tree: ASTNode): string {
  return edited(text, insertsOf(text, tree))
}

function* insertsOf(text: string, node: ASTNode): Generator<Insert, void, void> {
  if (node.op !== 'rcall') {
    if (node.op === 'call' && node.args[0] === 'has') yield* fieldAsked(text, node)
    for (const inner of nodesIn(node.args)) yield* insertsOf(text, inner)
    return
  }
  const [name, receiver, args] = node.args
  const loop = Object.hasOwn(LOOPS, name) ? LOOPS[name] : undefined
  if (loop !== undefined && args.length > 2) yield* pairedLoop(text, node, loop)
  else if (name === 'sortBy' && args.length === 2) yield* sorting(text, node)
  for (const inner of [receiver, ...args]) yield* insertsOf(text, inner)
}

/**
 * The engine's `has` accepts only fields of a variable: `has(l[0].a)` becomes `cel.bind(has__,
 * l[0], has(has__.a))`.
 */
function* fieldAsked(text: string, { args: [, [field]], start, end }: Call): Generator<Insert> {
  let owner = field
  while (owner?.op === '.' || owner?.op === '.?') [owner] = owner.args
  if (owner === undefined || owner === field || owner.op === 'id') return
  const inner = text.indexOf('(', start) + 1
  yield { at: start, length: inner - start, text: 'cel.bind(has__, ', isEnd: false }
  yield { at: text.indexOf('.', owner.end), length: 0, text: ', has(has__', isEnd: true }
  yield { at: end, length: 0, text: ')', isEnd: true }
}

function* pairedLoop(text: string, node: MethodCall, loop: PlainLoop): Generator<Insert> {
  const [name, receiver, args] = node.args
  const [key, value] = args
  if (key?.op !== 'id' || value?.op !== 'id') return
  const { maker, keepsKey = false } = loop
  if (maker !== undefined) yield* around(node, `${maker}(`, ')')
  yield* around(receiver, 'pairs(', ')')
  const at = text.lastIndexOf(name, key.start)
  const { start } = argumentAt(text, node, 2)
  yield { at, length: start - at, text: `${loop.name}(pair__,`, isEnd: false }
  for (let which = 2; which < args.length; which++) {
    const isMade = keepsKey && which === args.length - 1
    const before = `cel.bind(${key.args}, pair__[0], cel.bind(${value.args}, pair__[1], `
    const body = argumentAt(text, node, which)
    yield* around(body, isMade ? `[pair__[0], ${before}` : before, isMade ? '))]' : '))')
  }
}

function* sorting(text: string, node: MethodCall): Generator<Insert> {
  const [name, , [item]] = node.args
  if (item?.op !== 'id') return
  yield* around(node, 'sortedPairs(', ')')
  const at = text.lastIndexOf(name, item.start)
  yield { at, length: name.length, text: 'map', isEnd: false }
  yield* around(argumentAt(text, node, 1), `[${item.args}, `, ']')
}
