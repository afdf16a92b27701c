import type { Value } from '../run/values.ts'

/** A node of the syntax tree, with macros expanded. `at` is its offset in the source. */
export type Node = Literal | Ident | Select | Call | ListNode | MapNode | Loop

/** A constant. */
export interface Literal {
  readonly kind: 'literal'
  readonly at: number
  readonly value: Value
}

/** A variable or a type. The name may be qualified, as in `net.IP`. */
export interface Ident {
  readonly kind: 'ident'
  readonly at: number
  readonly name: string
}

/** `a.b`, `has(a.b)` or `a.?b`. */
export interface Select {
  readonly kind: 'select'
  readonly at: number
  readonly operand: Node
  readonly field: string
  readonly mode: 'get' | 'has' | 'optional'
}

/** A function or an operator such as `_+_`. The receiver of a member call is the first argument. */
export interface Call {
  readonly kind: 'call'
  readonly at: number
  readonly name: string
  readonly isMember: boolean
  readonly args: readonly Node[]
}

/** An item of a list literal. An optional one, `[?x]`, is left out when it has no value. */
export interface Item {
  readonly value: Node
  readonly isOptional: boolean
}

/** A list literal. */
export interface ListNode {
  readonly kind: 'list'
  readonly at: number
  readonly items: readonly Item[]
}

/** A map literal, or with a type's name an object, whose keys are the names of its fields. */
export interface MapNode {
  readonly kind: 'map'
  readonly at: number
  readonly typeName?: string
  readonly items: readonly (Item & { readonly key: Node })[]
}

/** A comprehension: a fold over a list or map, which all macros but `has` expand to. */
export interface Loop {
  readonly kind: 'loop'
  readonly at: number
  readonly range: Node
  /** The item or key; or the index or key, and then the value. */
  readonly variables: readonly string[]
  readonly accumulator: string
  readonly start: Node
  readonly condition: Node
  readonly step: Node
  readonly result: Node
}

/** The accumulator of the macros. Source text cannot name it. */
export const RESULT = '@result'

/** Builds the call of a global function or an operator. */
export function call(at: number, name: string, ...args: readonly Node[]): Call {
  return { kind: 'call', at, name, isMember: false, args }
}
