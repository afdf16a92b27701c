import { CelError } from '../errors.ts'
import { CelUint, type CelValue } from '../run/values.ts'
import { BIND, macroOf } from './macros.ts'
import { CelTokenReader } from './cel-token-reader.ts'
import { unquoted, type CelToken } from './tokens.ts'
import { call, type CelListItem, type CelNode } from './tree.ts'

const SIZE_MAX = 100_000
/** How deep an expression may nest. */
export const DEPTH_MAX = 250

const STARTS =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', " +
  'NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}'

const CONSTANTS = new Map<string, CelValue>([
  ['true', true],
  ['false', false],
  ['null', null],
])

/** CEL's keywords and reserved words. None can name a variable; most can name a field. */
export const RESERVED: ReadonlySet<string> = new Set(
  (
    'true false null in as break const continue else for function if import let loop package ' +
    'namespace return var void while'
  ).split(' '),
)

/** The binary operators above `&&`, from the loosest to the tightest. */
const LEVELS = [
  ['<', '<=', '>', '>=', '==', '!=', 'in'],
  ['+', '-'],
  ['*', '/', '%'],
]

/**
 * Parses an expression and expands its macros. `isDeclared` tells which dotted names are those of
 * functions, types or variables, such as `sets.contains`. Throws `CelError`.
 */
export function parse(source: string, isDeclared: (name: string) => boolean): CelNode {
  if (source.length > SIZE_MAX) {
    const sizes = `size: ${source.length}, limit ${SIZE_MAX}`
    throw new CelError(`ERROR: <input>:-1:0: expression code point size exceeds limit: ${sizes}`)
  }
  const tokens = new CelTokenReader(source)
  const tree = new CelParser(tokens, isDeclared).expression()
  tokens.expect('<EOF>')
  return tree
}

class CelParser {
  readonly #tokens: CelTokenReader
  readonly #isDeclared: (name: string) => boolean
  #depth = 0

  constructor(tokens: CelTokenReader, isDeclared: (name: string) => boolean) {
    this.#tokens = tokens
    this.#isDeclared = isDeclared
  }

  expression(): CelNode {
    const tokens = this.#tokens
    this.#depth += 1
    if (this.#depth > DEPTH_MAX) {
      tokens.fail(tokens.peek().at, `expression recursion limit exceeded: ${DEPTH_MAX}`)
    }
    let node = this.#or()
    const { at } = tokens.peek()
    if (tokens.accept('?')) {
      const ifTrue = this.#or()
      tokens.expect(':')
      node = call(at, '_?_:_', node, ifTrue, this.expression())
    }
    this.#depth -= 1
    return node
  }

  #or(): CelNode {
    return this.#logical('||', () => this.#logical('&&', () => this.#binary(0)))
  }

  /** A chain becomes one call, so that its length does not count as depth. */
  #logical(operator: string, read: () => CelNode): CelNode {
    const first = read()
    const terms = [first]
    const { at } = this.#tokens.peek()
    while (this.#tokens.accept(operator)) terms.push(read())
    return terms.length === 1 ? first : { ...call(at, `_${operator}_`), args: terms }
  }

  #binary(level: number): CelNode {
    const operators = LEVELS[level]
    if (operators === undefined) return this.#unary()
    let node = this.#binary(level + 1)
    while (operators.includes(this.#tokens.peek().text)) {
      const { at, text } = this.#tokens.take()
      node = call(at, text === 'in' ? '@in' : `_${text}_`, node, this.#binary(level + 1))
    }
    return node
  }

  #unary(): CelNode {
    const tokens = this.#tokens
    const { at, text } = tokens.peek()
    let count = 0
    if (text === '!' || (text === '-' && !this.#isAtSignedNumber())) {
      while (tokens.accept(text)) count += 1
    }
    const node = this.#member()
    return count % 2 === 0 ? node : call(at, `${text}_`, node)
  }

  #isAtSignedNumber(): boolean {
    const { kind, text } = this.#tokens.peek(1)
    return this.#tokens.peek().text === '-' && kind === 'number' && !/u$/i.test(text)
  }

  #member(): CelNode {
    const tokens = this.#tokens
    for (let node = this.#primary(); ;) {
      const { at } = tokens.peek()
      if (tokens.accept('.')) node = this.#selection(at, node)
      else if (tokens.accept('[')) {
        node = call(at, tokens.accept('?') ? '_[?_]' : '_[_]', node, this.expression())
        tokens.expect(']')
      } else {
        const typeName = tokens.peek().text === '{' ? dottedName(node, DEPTH_MAX) : undefined
        if (typeName === undefined) return node
        tokens.take()
        node = { kind: 'map', at, typeName, items: tokens.separated('}', () => this.#field()) }
      }
    }
  }

  #field(): CelListItem & { readonly key: CelNode } {
    const tokens = this.#tokens
    const isOptional = tokens.accept('?')
    const name = tokens.take()
    if (name.kind !== 'word') tokens.mismatch(name, 'IDENTIFIER')
    const { at } = tokens.peek()
    tokens.expect(':')
    return { isOptional, key: { kind: 'literal', at, value: name.text }, value: this.expression() }
  }

  #selection(at: number, operand: CelNode): CelNode {
    const tokens = this.#tokens
    const mode = tokens.accept('?') ? 'optional' : 'get'
    const token = tokens.take()
    const field = token.text
    if (token.kind !== 'word' || field === 'in' || CONSTANTS.has(field)) {
      tokens.mismatch(token, 'IDENTIFIER')
    }
    const node: CelNode = { kind: 'select', at, operand, field, mode }
    const dotted = dottedName(node)
    const name = dotted !== undefined && this.#isDeclared(dotted) ? dotted : undefined
    const open = tokens.peek().at
    if (mode === 'optional' || !tokens.accept('(')) {
      return name === undefined ? node : { kind: 'ident', at, name }
    }
    const args = tokens.separated(')', () => this.expression())
    if (name === BIND && args.length === 3) return this.#memberCall(open, BIND, operand, args)
    if (name !== undefined) return { ...call(open, name), args }
    return this.#memberCall(open, field, operand, args)
  }

  #memberCall(at: number, name: string, range: CelNode, args: readonly CelNode[]): CelNode {
    const macro = macroOf(name, args.length)
    if (macro === undefined) return { ...call(at, name), isMember: true, args: [range, ...args] }
    const variables: string[] = []
    for (const one of args.slice(0, macro.variables)) {
      if (one.kind !== 'ident') this.#tokens.fail(one.at, 'argument must be a simple name')
      if (variables.includes(one.name)) {
        this.#tokens.fail(one.at, `duplicate variable name: ${one.name}`)
      }
      variables.push(one.name)
    }
    const [body, filter] = args.slice(macro.variables).toReversed()
    return macro.expand({ at, range, variables, body: body as CelNode, filter })
  }

  #primary(): CelNode {
    const tokens = this.#tokens
    const isNegative = this.#isAtSignedNumber() && tokens.accept('-')
    const token = tokens.take()
    const { kind, at, text } = token
    if (kind === 'number') return { kind: 'literal', at, value: this.#number(token, isNegative) }
    if (kind === 'quoted') {
      const value = unquoted(text) ?? tokens.fail(at, 'Syntax error: invalid escape sequence')
      return { kind: 'literal', at, value }
    }
    if (kind === 'word') return this.#name(token)
    if (text === '.' && tokens.peek().kind === 'word') return this.#name(tokens.take())
    if (text === '[') return { kind: 'list', at, items: tokens.separated(']', () => this.#item()) }
    if (text === '{') return { kind: 'map', at, items: tokens.separated('}', () => this.#entry()) }
    if (text !== '(') tokens.mismatch(token, STARTS)
    const inner = this.expression()
    tokens.expect(')')
    return inner
  }

  #item(): CelListItem {
    const isOptional = this.#tokens.accept('?')
    return { isOptional, value: this.expression() }
  }

  #entry(): CelListItem & { readonly key: CelNode } {
    const { isOptional, value: key } = this.#item()
    this.#tokens.expect(':')
    return { isOptional, key, value: this.expression() }
  }

  #name({ at, text: name }: CelToken): CelNode {
    const tokens = this.#tokens
    const value = CONSTANTS.get(name)
    if (value !== undefined) return { kind: 'literal', at, value }
    if (RESERVED.has(name)) tokens.fail(at, `reserved identifier: ${name}`)
    const open = tokens.peek().at
    if (!tokens.accept('(')) return { kind: 'ident', at, name }
    const args = tokens.separated(')', () => this.expression())
    const [only] = args
    if (name !== 'has' || only === undefined || args.length > 1)
      return { ...call(open, name), args }
    if (only.kind === 'select' && only.mode === 'get') return { ...only, at: open, mode: 'has' }
    return tokens.fail(only.at, 'invalid argument to has() macro')
  }

  #number({ at, text }: CelToken, isNegative: boolean): CelValue {
    if (!text.startsWith('0x') && /[.e]/i.test(text)) {
      const double = isNegative ? -Number(text) : Number(text)
      return Number.isFinite(double) ? double : this.#tokens.fail(at, 'invalid double literal')
    }
    if (/u$/i.test(text)) {
      const uint = BigInt(text.slice(0, -1))
      return uint < 2n ** 64n ? new CelUint(uint) : this.#tokens.fail(at, 'invalid uint literal')
    }
    const int = isNegative ? -BigInt(text) : BigInt(text)
    return BigInt.asIntN(64, int) === int ? int : this.#tokens.fail(at, 'invalid int literal')
  }
}

/** The text of a short chain of plain selections, such as `google.protobuf.Duration`. */
function dottedName(node: CelNode, partsLeft = 4): string | undefined {
  if (node.kind === 'ident') return node.name
  if (node.kind !== 'select' || node.mode !== 'get' || partsLeft === 0) return undefined
  const head = dottedName(node.operand, partsLeft - 1)
  return head === undefined ? undefined : `${head}.${node.field}`
}
