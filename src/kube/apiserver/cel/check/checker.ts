import { sourceError, type CelCompileIssue } from '../errors.ts'
import { overloadsOf, TYPE_NAMES } from '../library/index.ts'
import type { CelOverload } from '../library/overload.ts'
import { kindOf } from '../run/values.ts'
import { DEPTH_MAX } from '../syntax/parser.ts'
import type {
  CelCallNode,
  CelIdentNode,
  CelListItem,
  CelComprehensionNode,
  CelMapNode,
  CelNode,
  CelSelectNode,
} from '../syntax/tree.ts'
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
  type CelType,
} from './types.ts'
import { CelTypeUnifier } from './cel-type-unifier.ts'

/** The types of variables, by name. */
export type CelTypeScope = ReadonlyMap<string, CelType>

/** What type checking found out about an expression. */
export interface CelCheckedExpression {
  readonly tree: CelNode
  /** The type of each node, with children before their parents. */
  readonly types: ReadonlyMap<CelNode, CelType>
  /** The overloads that each call may resolve to. */
  readonly overloads: ReadonlyMap<CelNode, readonly CelOverload[]>
  /** The issues; the expression is well-typed if there are none. */
  readonly issues: readonly CelCompileIssue[]
}

/**
 * Infers the types of an expression. Only a mutation may construct objects. Throws `CelError` only
 * if it is too deep or complex.
 */
export function check(
  source: string,
  tree: CelNode,
  scope: CelTypeScope,
  isMutation: boolean,
): CelCheckedExpression {
  const checker = new CelTypeChecker(source, isMutation)
  checker.check(tree, scope)
  const { types, overloads, issues, unifier } = checker
  for (const [node, type] of types) types.set(node, unifier.resolve(type, DYN))
  return { tree, types, overloads, issues }
}

class CelTypeChecker {
  readonly types = new Map<CelNode, CelType>()
  readonly overloads = new Map<CelNode, readonly CelOverload[]>()
  readonly issues: CelCompileIssue[] = []
  readonly unifier = new CelTypeUnifier()
  readonly #source: string
  readonly #isMutation: boolean
  #depth = 0

  constructor(source: string, isMutation: boolean) {
    this.#isMutation = isMutation
    this.#source = source
  }

  check(node: CelNode, scope: CelTypeScope): CelType {
    // The parser reads chains such as `a + b + c` in a loop, so their depth shows only here.
    if (++this.#depth > DEPTH_MAX) {
      throw sourceError(this.#source, [{ at: node.at, message: 'max recursion depth exceeded' }])
    }
    const type = this.#infer(node, scope)
    this.#depth -= 1
    this.types.set(node, type)
    return type
  }

  #infer(node: CelNode, scope: CelTypeScope): CelType {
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

  #report({ at }: CelNode, message: string): CelType {
    this.issues.push({ at, message })
    return ERROR
  }

  #undeclared(node: CelNode, name: string): CelType {
    return this.#report(node, `undeclared reference to '${name}' (in container '')`)
  }

  #expect(node: CelNode, given: CelType, wanted: CelType): void {
    if (this.unifier.unify([wanted], [given])) return
    this.#report(node, `expected type '${typeText(wanted)}' but found '${typeText(given)}'`)
  }

  #ident(node: CelIdentNode, scope: CelTypeScope): CelType {
    const named = TYPE_NAMES.get(node.name)
    return (
      scope.get(node.name) ?? (named ? typeOf('type', named) : this.#undeclared(node, node.name))
    )
  }

  #select(node: CelSelectNode, scope: CelTypeScope): CelType {
    const operand = this.unifier.resolve(this.check(node.operand, scope))
    const isOptional = operand.name === 'optional_type'
    const type = this.#field(node, isOptional ? paramOf(operand) : operand)
    if (node.mode === 'has') return BOOL
    return isOptional || node.mode === 'optional' ? typeOf('optional_type', type) : type
  }

  #field(node: CelSelectNode, owner: CelType): CelType {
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

  #call(node: CelCallNode, scope: CelTypeScope): CelType {
    const args = node.args.map((arg) => this.check(arg, scope))
    if (node.name === '_&&_' || node.name === '_||_') {
      const before = this.issues.length
      for (const [at, arg] of node.args.entries()) this.#expect(arg, args[at] ?? DYN, BOOL)
      return this.issues.length === before ? BOOL : ERROR
    }
    const declared = overloadsOf(node.name)
    const isHidden = node.name === ESCAPE_KEY && !this.#isMutation
    if (declared.length === 0 || isHidden) return this.#undeclared(node, node.name)
    const matches: CelOverload[] = []
    let result: CelType | undefined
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

  #noOverload(node: CelCallNode, args: readonly CelType[]): CelType {
    const texts = args.map((type) => typeText(this.unifier.resolve(type, DYN)))
    const receiver = node.isMember ? `${texts.shift()}.` : ''
    const applied = `${receiver}(${texts.join(', ')})`
    return this.#report(
      node,
      `found no matching overload for '${node.name}' applied to '${applied}'`,
    )
  }

  #object(node: CelMapNode, name: string, scope: CelTypeScope): CelType {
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

  #items(items: readonly CelListItem[], scope: CelTypeScope): CelType {
    let joined: CelType | undefined
    for (const { value, isOptional } of items) {
      let type = this.check(value, scope)
      if (isOptional && type.name === 'optional_type') type = paramOf(type)
      else if (isOptional) this.#expect(value, type, typeOf('optional_type', type))
      joined = joined === undefined ? type : this.unifier.join(joined, type)
    }
    return joined ?? this.unifier.fresh()
  }

  #loop(node: CelComprehensionNode, scope: CelTypeScope): CelType {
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

  #loopVariables(
    { range: node, variables }: CelComprehensionNode,
    range: CelType,
  ): readonly CelType[] {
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
