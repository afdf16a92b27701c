import { DYN, isOpen, isSameType, isVariable, paramOf, typeOf, type CelType } from './types.ts'

const NEVER_NULL = new Set('bool bytes double int list map string type uint'.split(' '))

/** Infers type variables while it tests types for compatibility, by cel-go's rules. */
export class CelTypeUnifier {
  readonly #bound = new Map<string, CelType>()
  /** The bindings that the running test has replaced, to undo them if it fails. */
  #replaced: (readonly [string, CelType | undefined])[] = []
  #count = 0

  /** A new type variable. */
  fresh(): CelType {
    return typeOf(`_var${this.#count++}`)
  }

  /** Renames the variables of a signature, so that each call infers its own. */
  instantiate(types: readonly CelType[]): readonly CelType[] {
    const renamed = new Map<string, CelType>()
    const rename = (type: CelType): CelType => {
      if (!isVariable(type)) return mapped(type, rename)
      return renamed.getOrInsertComputed(type.name, () => this.fresh())
    }
    return types.map(rename)
  }

  /** Whether the types are pairwise compatible. Variables stay bound only if all are. */
  unify(given: readonly CelType[], wanted: readonly CelType[]): boolean {
    this.#replaced = []
    if (this.#allFit(given, wanted)) return true
    for (const [name, type] of this.#replaced.toReversed()) {
      if (type === undefined) this.#bound.delete(name)
      else this.#bound.set(name, type)
    }
    return false
  }

  /** Replaces bound variables by their types, and unbound ones by `unbound` if that is given. */
  resolve(type: CelType, unbound?: CelType): CelType {
    if (!isVariable(type)) return mapped(type, (param) => this.resolve(param, unbound))
    const bound = this.#bound.get(type.name)
    return bound === undefined ? (unbound ?? type) : this.resolve(bound, unbound)
  }

  /** The type that covers two items of a literal. */
  join(a: CelType, b: CelType): CelType {
    return this.unify([a], [b]) ? moreGeneral(a, b) : DYN
  }

  #allFit(a: readonly CelType[], b: readonly CelType[]): boolean {
    return a.length === b.length && a.every((type, at) => this.#fits(type, b[at] ?? DYN))
  }

  #fits(a: CelType, b: CelType): boolean {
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

  #bind(variable: CelType, type: CelType): boolean {
    const bound = this.#bound.get(variable.name)
    if (type.name === variable.name || (bound !== undefined && isSameType(bound, type))) return true
    if (bound !== undefined && !this.#fits(type, bound)) return false
    const general = bound === undefined ? type : moreGeneral(type, bound)
    if (this.#occurs(variable, general)) return bound !== undefined
    this.#replaced.push([variable.name, bound])
    this.#bound.set(variable.name, general)
    return true
  }

  #occurs(variable: CelType, within: CelType): boolean {
    if (within.name === variable.name) return true
    const bound = this.#bound.get(within.name)
    return (bound === undefined ? within.params : [bound]).some((one) =>
      this.#occurs(variable, one),
    )
  }
}

function mapped(type: CelType, change: (param: CelType) => CelType): CelType {
  return type.params.length === 0 ? type : typeOf(type.name, ...type.params.map(change))
}

function moreGeneral(a: CelType, b: CelType): CelType {
  return isAsGeneral(a, b) ? a : b
}

function isAsGeneral(a: CelType, b: CelType): boolean {
  if (a.name === 'dyn' || isVariable(a)) return true
  if (a.name !== b.name) return false
  return a.name === 'type' || a.params.every((param, at) => isAsGeneral(param, paramOf(b, at)))
}
