import { fail } from '../errors.ts'
import { fingerprint } from './equality.ts'
import { CelMap, kindOf, type List, type Value } from './values.ts'

const KEY_KINDS = new Set(['string', 'int', 'uint', 'bool'])

/** A map that an expression builds. */
export class BuiltMap extends CelMap {
  readonly #keys: Value[] = []
  readonly #values = new Map<string, Value>()

  keys(): List {
    return this.#keys
  }

  get(key: Value): Value | undefined {
    return this.#values.get(fingerprint(key))
  }

  /** Returns false if the key was there already; its value is then replaced. */
  set(key: Value, value: Value): boolean {
    if (!KEY_KINDS.has(kindOf(key))) fail(`unsupported key type: ${kindOf(key)}`)
    const isNew = this.#values.size < this.#values.set(fingerprint(key), value).size
    if (isNew) this.#keys.push(key)
    return isNew
  }
}

/** A map with string keys whose values are computed on first use, once. */
export class LazyMap extends CelMap {
  readonly #source: object
  readonly #compute: (key: string) => Value
  #keys: List | undefined
  #known: Map<string, Value> | undefined

  /** The own properties of `source` are the keys. */
  constructor(source: object, compute: (key: string) => Value) {
    super()
    this.#source = source
    this.#compute = compute
  }

  keys(): List {
    return (this.#keys ??= Object.keys(this.#source))
  }

  get(key: Value): Value | undefined {
    return this.compared(key)
  }

  override compared(key: Value): Value | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.#source, key)) return undefined
    this.#known ??= new Map()
    if (!this.#known.has(key)) this.#known.set(key, this.#compute(key))
    return this.#known.get(key)
  }
}
