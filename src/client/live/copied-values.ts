import { equalBytes } from '../../base/index.ts'
import type { KeyValue } from '../key-value.ts'
import type { WatchEvent } from '../revision-batcher.ts'
import { decodeValue, type ValueError, type ValueFormat } from '../values/formats.ts'

/** The decoded values under a prefix, by name. It does no I/O. */
export class CopiedValues<Value> {
  /** The last valid value of each key that exists. */
  readonly values: Map<string, Value> = new Map()
  /** The keys whose stored value is not valid. */
  readonly errors: Map<string, ValueError> = new Map()
  /** The stored bytes of all keys, so that a write of the same value is no change. */
  readonly #stored = new Map<string, Uint8Array>()
  readonly #prefix: string
  readonly #format: ValueFormat<Value>

  constructor(prefix: string, format: ValueFormat<Value>) {
    this.#prefix = prefix
    this.#format = format
  }

  /** The names of all keys, with those that have never had a valid value. */
  names(): Iterable<string> {
    return this.#stored.keys()
  }

  /** Applies the events of one revision, and returns the names that changed. */
  apply(events: readonly WatchEvent[]): readonly string[] {
    return events
      .filter(({ type, kv }) => (type === 'put' ? this.#put(kv) : this.#delete(this.#nameOf(kv))))
      .map(({ kv }) => this.#nameOf(kv))
  }

  /** Makes the copy hold exactly these keys, and returns the names that changed. */
  replace(kvs: readonly KeyValue[]): readonly string[] {
    const kept = new Set(kvs.map((kv) => this.#nameOf(kv)))
    const gone = [...this.#stored.keys()].filter((name) => !kept.has(name))
    for (const name of gone) this.#delete(name)
    return [...gone, ...kvs.filter((kv) => this.#put(kv)).map((kv) => this.#nameOf(kv))]
  }

  #put({ key, value: shared, keyText }: KeyValue): boolean {
    const name = keyText.slice(this.#prefix.length)
    const before = this.#stored.get(name)
    if (before !== undefined && equalBytes(before, shared)) return false
    // A decoded value may be part of a larger buffer, which the copy would keep alive.
    const value = new Uint8Array(shared)
    this.#stored.set(name, value)
    try {
      this.values.set(name, decodeValue(this.#format, { key, value }))
      this.errors.delete(name)
    } catch (error) {
      this.errors.set(name, error as ValueError)
    }
    return true
  }

  #delete(name: string): boolean {
    this.values.delete(name)
    this.errors.delete(name)
    return this.#stored.delete(name)
  }

  #nameOf(kv: KeyValue): string {
    return kv.keyText.slice(this.#prefix.length)
  }
}
