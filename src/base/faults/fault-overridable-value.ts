interface FaultValueOverride<Value> {
  readonly value: Value
}

/** A value that faults override temporarily. The latest active override wins. */
export class FaultOverridableValue<Value> {
  readonly #usual: FaultValueOverride<Value>
  readonly #changes = new Set<FaultValueOverride<Value>>()
  #latest: FaultValueOverride<Value>

  constructor(usual: Value) {
    this.#latest = this.#usual = { value: usual }
  }

  get value(): Value {
    return this.#latest.value
  }

  /** Overrides the value until the returned function is called. */
  change(value: Value): () => void {
    const change = (this.#latest = { value })
    this.#changes.add(change)
    return () => {
      this.#changes.delete(change)
      this.#latest = [...this.#changes].at(-1) ?? this.#usual
    }
  }

  /** Ends all changes. */
  reset(): void {
    this.#changes.clear()
    this.#latest = this.#usual
  }
}
