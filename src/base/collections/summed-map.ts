/**
 * A map that keeps a sum of its values as they come and go: the same for the same values, in
 * whatever order and by whatever way they came. What `sumOf` reads of a value must not change,
 * unless by `change`.
 */
export class SummedMap<Key, Value extends object> extends Map<Key, Value> {
  readonly #sumOf: (value: Value) => number
  #sum = 0

  constructor(sumOf: (value: Value) => number) {
    super()
    this.#sumOf = sumOf
  }

  /** Of 32 bits, unsigned. */
  get sum(): number {
    return this.#sum >>> 0
  }

  override set(key: Key, value: Value): this {
    this.#sum = (this.#sum - this.#sumAt(key) + this.#sumOf(value)) | 0
    return super.set(key, value)
  }

  /** Has `alter` change what is summed of a value of this map, which keeps its place. */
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
