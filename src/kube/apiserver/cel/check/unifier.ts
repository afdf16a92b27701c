import { DYN, isOpen, isSameType, isVariable, paramOf, typeOf, type Type } from './types.ts'

const NEVER_NULL = new Set('bool bytes double int list map string type uint'.split(' '))

/** Infers type variables while it tests types for compatibility, by cel-go's rules. */
export class Unifier {
  readonly #bound = new Map<string, Type>()
  /** The bindings that the running test has replaced, to undo them if it fails. */
  #replaced: (readonly [string, Type | undefined])[] = []
  #count = 0

  /** A new type variable. */
  fresh(): Type {
    return typeOf(`_var${this.#count++}`)
  }

  /** Renames the variables of a signature, so that each call infers its own. */
  instantiate(types: readonly Type[]): readonly Type[] {
    const renamed = new Map<string, Type>()
    const rename = (type: Type): Type => {
      if (!isVariable(type)) return mapped(type, rename)
      const variable = renamed.get(type.name) ?? this.fresh()
      renamed.set(type.name, variable)
      return variable
    }
    return types.map(rename)
  }

  /** Whether the types are pairwise compatible. Variables stay bound only if all are. */
  unify(given: readonly Type[], wanted: readonly Type[]): boolean {
    this.#replaced = []
    if (this.#allFit(given, wanted)) return true
    for (const [name, type] of this.#replaced.toReversed()) {
      if (type === undefined) this.#bound.delete(name)
      else this.#bound.set(name, type)
    }
    return false
  }

  /** Replaces bound variables by their types, and unbound ones by `unbound` if that is given. */
  resolve(type: Type, unbound?: Type): Type {
    if (!isVariable(type)) return mapped(type, (param) => this.resolve(param, unbound))
    const bound = this.#bound.get(type.name)
    return bound === undefined ? (unbound ?? type) : this.resolve(bound, unbound)
  }

  /** The type that covers two items of a literal. */
  join(a: Type, b: Type): Type {
    return this.unify([a], [b]) ? moreGeneral(a, b) : DYN
  }

  #allFit(a: readonly Type[], b: readonly Type[]): boolean {
    return a.length === b.length && a.every((type, at) => this.#fits(type, b[at] ?? DYN))
  }

  #fits(a: Type, b: Type): boolean {
    if (isVariable(b)) {
      if (this.#bind(b, a)) return true
      if (this.#bound.has(b.name)) return false
    }
    if (isVariable(a)) return this.#bind(a, b)
    if (isOpen(a) || isOpen(b)) return true
    if (a.name === 'null_type') return !NEVER_NULL.has(b.name)
    if (b.name === 'null_type') return !NEVER_NULL.has(a.name)
    return a.name === b.name && (a.name === 'type' || this.#allFit(a.params, b.params))
  }

  #bind(variable: Type, type: Type): boolean {
    const bound = this.#bound.get(variable.name)
    if (type.name === variable.name || (bound !== undefined && isSameType(bound, type))) return true
    if (bound !== undefined && !this.#fits(type, bound)) return false
    const general = bound === undefined ? type : moreGeneral(type, bound)
    if (this.#occurs(variable, general)) return bound !== undefined
    this.#replaced.push([variable.name, bound])
    this.#bound.set(variable.name, general)
    return true
  }

  #occurs(variable: Type, within: Type): boolean {
    if (within.name === variable.name) return true
    const bound = this.#bound.get(within.name)
    return (bound === undefined ? within.params : [bound]).some((one) =>
      this.#occurs(variable, one),
    )
  }
}

function mapped(type: Type, change: (param: Type) => Type): Type {
  return type.params.length === 0 ? type : typeOf(type.name, ...type.params.map(change))
}

function moreGeneral(a: Type, b: Type): Type {
  return isAsGeneral(a, b) ? a : b
}

function isAsGeneral(a: Type, b: Type): boolean {
  if (a.name === 'dyn' || isVariable(a)) return true
  if (a.name !== b.name) return false
  return a.name === 'type' || a.params.every((param, at) => isAsGeneral(param, paramOf(b, at)))
}
