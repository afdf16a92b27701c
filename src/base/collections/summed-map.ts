/**
 * A map that maintains a sum over its values, independent of insertion order and history. The
 * fields that `sumOf` reads may be modified only through `change`.
 */
export class SummedMap<Key, Value extends object> extends Map<Key, Value> {
  readonly #sumOf: (value: Value) => number
  #sum = 0

  constructor(sumOf: (value: Value) => number) {
    super()
    this.#sumOf = sumOf
  }

  /** The sum as an unsigned 32-bit number. */
  get sum(): number {
    return this.#sum >>> 0
  }

  override set(key: Key, value: Value): this {
    this.#sum = (this.#sum - this.#sumAt(key) + this.#sumOf(value)) | 0
    return super.set(key, value)
  }

  /** Lets `alter` modify a value of this map in place, and updates the sum. */
  change(value: Value, alter: () => void): void {
    const before = this.#sumOf(value)
    alter()
    this.#sum = (this.#sum - before + this.#sumOf(value)) | 0
  }

  override delete(key: Key): boolean {
    this.#sum = (this.#sum - this.#sumAt(key)) | 0
    return super.delete(key)
  }

  override clear(): void {
    this.#sum = 0
    super.clear()
  }

  #sumAt(key: Key): number {
    const value = this.get(key)
    return value === undefined ? 0 : this.#sumOf(value)
  }
}
