import { sourceError, type Issue } from '../errors.ts'
import { overloadsOf, TYPE_NAMES } from '../library/index.ts'
import type { Overload } from '../library/overload.ts'
import { kindOf } from '../run/values.ts'
import { DEPTH_MAX } from '../syntax/parser.ts'
import type { Call, Ident, Item, Loop, MapNode, Node, Select } from '../syntax/tree.ts'
import { ESCAPE_KEY, patchType } from './patch-types.ts'
import {
  BOOL,
  DYN,
  ERROR,
  INT,
  isOpen,
  isSameType,
  isVariable,
  paramOf,
  typeOf,
  typeText,
  type Type,
} from './types.ts'
import { Unifier } from './unifier.ts'

/** The types of variables, by name. */
export type Scope = ReadonlyMap<string, Type>

/** What type checking found out about an expression. */
export interface Checked {
  readonly tree: Node
  /** The type of each node, with children before their parents. */
  readonly types: ReadonlyMap<Node, Type>
  /** The overloads that each call may resolve to. */
  readonly overloads: ReadonlyMap<Node, readonly Overload[]>
  /** The issues; the expression is well-typed if there are none. */
  readonly issues: readonly Issue[]
}

/**
 * Infers the types of an expression. Only a mutation may construct objects. Throws `CelError` only
 * if it is too deep or complex.
 */
export function check(source: string, tree: Node, scope: Scope, isMutation: boolean): Checked {
  const checker = new Checker(source, isMutation)
  checker.check(tree, scope)
  const { types, overloads, issues, unifier } = checker
  for (const [node, type] of types) types.set(node, unifier.resolve(type, DYN))
  return { tree, types, overloads, issues }
}

class Checker {
  readonly types = new Map<Node, Type>()
  readonly overloads = new Map<Node, readonly Overload[]>()
  readonly issues: Issue[] = []
  readonly unifier = new Unifier()
  readonly #source: string
  readonly #isMutation: boolean
  #depth = 0

  constructor(source: string, isMutation: boolean) {
    this.#isMutation = isMutation
    this.#source = source
  }

  check(node: Node, scope: Scope): Type {
    // The parser reads chains such as `a + b + c` in a loop, so their depth shows only here.
    if (++this.#depth > DEPTH_MAX) {
      throw sourceError(this.#source, [{ at: node.at, message: 'max recursion depth exceeded' }])
    }
    const type = this.#infer(node, scope)
    this.#depth -= 1
    this.types.set(node, type)
    return type
  }

  #infer(node: Node, scope: Scope): Type {
    switch (node.kind) {
      case 'literal':
        return typeOf(kindOf(node.value))
      case 'ident':
        return this.#ident(node, scope)
      case 'select':
        return this.#select(node, scope)
      case 'call':
        return this.#call(node, scope)
      case 'list':
        return typeOf('list', this.#items(node.items, scope))
      case 'map': {
        if (node.typeName !== undefined) return this.#object(node, node.typeName, scope)
        const keys = node.items.map(({ key }) => ({ value: key, isOptional: false }))
        return typeOf('map', this.#items(keys, scope), this.#items(node.items, scope))
      }
      default:
        return this.#loop(node, scope)
    }
  }

  #report({ at }: Node, message: string): Type {
    this.issues.push({ at, message })
    return ERROR
  }

  #undeclared(node: Node, name: string): Type {
    return this.#report(node, `undeclared reference to '${name}' (in container '')`)
  }

  #expect(node: Node, given: Type, wanted: Type): void {
    if (this.unifier.unify([wanted], [given])) return
    this.#report(node, `expected type '${typeText(wanted)}' but found '${typeText(given)}'`)
  }

  #ident(node: Ident, scope: Scope): Type {
    const named = TYPE_NAMES.get(node.name)
    return (
      scope.get(node.name) ?? (named ? typeOf('type', named) : this.#undeclared(node, node.name))
    )
  }

  #select(node: Select, scope: Scope): Type {
    const operand = this.unifier.resolve(this.check(node.operand, scope))
    const isOptional = operand.name === 'optional_type'
    const type = this.#field(node, isOptional ? paramOf(operand) : operand)
    if (node.mode === 'has') return BOOL
    return isOptional || node.mode === 'optional' ? typeOf('optional_type', type) : type
  }

  #field(node: Select, owner: Type): Type {
    if (owner.name === 'map') return paramOf(owner, 1)
    if (owner.field !== undefined) {
      return owner.field(node.field) ?? this.#report(node, `undefined field '${node.field}'`)
    }
    if (isVariable(owner)) this.unifier.unify([DYN], [owner])
    else if (!isOpen(owner)) {
      this.#report(node, `type '${typeText(owner)}' does not support field selection`)
    }
    return DYN
  }

  #call(node: Call, scope: Scope): Type {
    const args = node.args.map((arg) => this.check(arg, scope))
    if (node.name === '_&&_' || node.name === '_||_') {
      const before = this.issues.length
      for (const [at, arg] of node.args.entries()) this.#expect(arg, args[at] ?? DYN, BOOL)
      return this.issues.length === before ? BOOL : ERROR
    }
    const declared = overloadsOf(node.name)
    const isHidden = node.name === ESCAPE_KEY && !this.#isMutation
    if (declared.length === 0 || isHidden) return this.#undeclared(node, node.name)
    const matches: Overload[] = []
    let result: Type | undefined
    for (const overload of declared.filter(({ isMember }) => isMember === node.isMember)) {
      const [returned = DYN, ...params] = this.unifier.instantiate([
        overload.result,
        ...overload.params,
      ])
      if (!this.unifier.unify(args, params)) continue
      matches.push(overload)
      const type = this.unifier.resolve(returned)
      result = result === undefined || isSameType(result, type) ? type : DYN
    }
    if (result === undefined) return this.#noOverload(node, args)
    this.overloads.set(node, matches)
    return result
  }

  #noOverload(node: Call, args: readonly Type[]): Type {
    const texts = args.map((type) => typeText(this.unifier.resolve(type, DYN)))
    const receiver = node.isMember ? `${texts.shift()}.` : ''
    const applied = `${receiver}(${texts.join(', ')})`
    return this.#report(
      node,
      `found no matching overload for '${node.name}' applied to '${applied}'`,
    )
  }

  #object(node: MapNode, name: string, scope: Scope): Type {
    const type = this.#isMutation ? patchType(name) : undefined
    if (type === undefined) return this.#undeclared(node, name)
    for (const item of node.items) {
      const field = item.key.kind === 'literal' ? (item.key.value as string) : ''
      const given = this.#items([item], scope)
      const wanted = type.field?.(field) ?? this.#report(item.key, `undefined field '${field}'`)
      if (this.unifier.unify([wanted], [given])) continue
      const types = `is '${typeText(wanted)}' but provided type is '${typeText(given)}'`
      this.#report(item.key, `expected type of field '${field}' ${types}`)
    }
    return type
  }

  #items(items: readonly Item[], scope: Scope): Type {
    let joined: Type | undefined
    for (const { value, isOptional } of items) {
      let type = this.check(value, scope)
      if (isOptional && type.name === 'optional_type') type = paramOf(type)
      else if (isOptional) this.#expect(value, type, typeOf('optional_type', type))
      joined = joined === undefined ? type : this.unifier.join(joined, type)
    }
    return joined ?? this.unifier.fresh()
  }

  #loop(node: Loop, scope: Scope): Type {
    const range = this.unifier.resolve(this.check(node.range, scope))
    const start = this.check(node.start, scope)
    const outer = new Map(scope).set(node.accumulator, start)
    const inner = new Map(outer)
    const types = this.#loopVariables(node, range)
    for (const [at, name] of node.variables.entries()) inner.set(name, types[at] ?? DYN)
    this.#expect(node.condition, this.check(node.condition, inner), BOOL)
    this.#expect(node.step, this.check(node.step, inner), start)
    return this.unifier.resolve(this.check(node.result, outer))
  }

  #loopVariables({ range: node, variables }: Loop, range: Type): readonly Type[] {
    if (range.name === 'map') return range.params
    if (range.name === 'list') return variables.length === 1 ? range.params : [INT, paramOf(range)]
    if (isOpen(range) || isVariable(range)) {
      this.unifier.unify([DYN], [range])
      return [DYN, DYN]
    }
    const why = 'cannot be range of a comprehension (must be list, map, or dynamic)'
    this.#report(node, `expression of type '${typeText(range)}' ${why}`)
    return [ERROR, ERROR]
  }
}
