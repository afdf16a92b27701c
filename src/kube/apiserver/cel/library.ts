import type { Environment } from '@marcbachmann/cel-js'
import { costOf, spend } from './budget.ts'

type Handler = (...given: readonly never[]) => unknown

/** A set of extension functions for CEL. */
export interface CelLibrary {
  /** The classes of the library's opaque types, by CEL type name. */
  readonly types?: Readonly<Record<string, new (...given: never[]) => object>>
  /** Function namespaces, such as `format` in `format.uuid()`. Each gets a type of its own. */
  readonly namespaces?: readonly string[]
  /** By signature, such as `string.find(string): string`. */
  readonly functions: Readonly<Record<string, Handler>>
  /** By signature, such as `Quantity == Quantity`. */
  readonly operators?: Readonly<Record<string, Handler>>
}

/** The name of the CEL type that represents a function namespace. */
export function namespaceType(name: string): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}Functions`
}

/** Registers a library. Each function call is charged by the size of its arguments. */
export function register(environment: Environment, library: CelLibrary): void {
  const { types = {}, namespaces = [], functions, operators = {} } = library
  for (const [name, type] of Object.entries(types)) environment.registerType(name, type)
  for (const name of namespaces) {
    // The CEL engine identifies a type by its class.
    const Space = class {
      readonly name = name
    }
    environment.registerType(namespaceType(name), Space)
    environment.registerConstant(name, namespaceType(name), new Space())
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
