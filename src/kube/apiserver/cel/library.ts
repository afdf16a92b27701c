import type { Environment } from '@marcbachmann/cel-js'
import { costOf, spend } from './budget.ts'

type Handler = (...given: readonly never[]) => unknown

/** Functions that rules have beside those of the language. */
export interface CelLibrary {
  /** Classes of values that only such functions make, by what rules call them. */
  readonly types?: Readonly<Record<string, new (...given: never[]) => object>>
  /** What functions may stand behind, as `format` in `format.uuid()`: a type of its own each. */
  readonly spaces?: readonly string[]
  /** By signature, as `string.find(string): string`. */
  readonly functions: Readonly<Record<string, Handler>>
  /** By signature too, as `Quantity == Quantity`. */
  readonly operators?: Readonly<Record<string, Handler>>
}

/** The type of what stands before the dot. */
export function spaceType(name: string): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}Functions`
}

/** Gives rules the functions of a library; each costs by what it is given. */
export function register(environment: Environment, library: CelLibrary): void {
  const { types = {}, spaces = [], functions, operators = {} } = library
  for (const [name, type] of Object.entries(types)) environment.registerType(name, type)
  for (const name of spaces) {
    // Types are told apart by their classes.
    const Space = class {
      readonly name = name
    }
    environment.registerType(spaceType(name), Space)
    environment.registerConstant(name, spaceType(name), new Space())
  }
  for (const [signature, act] of Object.entries(functions)) {
    environment.registerFunction(signature, (...given: readonly unknown[]) => {
      for (const value of given) spend(costOf(value))
      return act(...(given as readonly never[]))
    })
  }
  for (const [signature, act] of Object.entries(operators)) {
    environment.registerOperator(signature, act as (...given: unknown[]) => unknown)
  }
}
