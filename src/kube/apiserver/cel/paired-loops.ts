import type { ASTNode } from '@marcbachmann/cel-js'
import { argumentAt, around, edited, nodesIn, type Insert, type MethodCall } from './edited-rule.ts'

type Call = Extract<ASTNode, { readonly op: 'call' }>

/** A loop of the plain language over pairs, and what makes a value of all that it has found. */
interface PlainLoop {
  readonly name: string
  readonly maker?: string
  /** Whether each step finds the value of its key, and not a pair of its own. */
  readonly keepsKey?: boolean
}

/** Loops over keys, or places in a list, with their values. */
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
 * The rule with loops of one variable alone, which are all that the language's library has:
 * `l.all(i, v, i < v)` goes through `pairs(l)`, and so is counted as others are. `l.sortBy(v,
 * v.size)` sorts pairs too, of each item and what it goes by. `has` is put into its words as well.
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
 * The library's `has` asks for fields of a variable alone: `has(l[0].a)` becomes
 * `cel.bind(has__, l[0], has(has__.a))`.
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
