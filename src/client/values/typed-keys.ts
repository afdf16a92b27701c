import type { RequestOptions } from '../calls/retrying-caller.ts'
import { checkedText } from '../checks.ts'
import type { GetOptions, RecipeDeps } from '../key-calls.ts'
import { prefix, toBytes } from '../keys.ts'
import { readSpan } from '../pages.ts'
import type { PutOptions } from '../put.ts'
import { checkFormat, decodeValue, encodeValue, values, type ValueFormat } from './formats.ts'
import { checkRewrite } from './rewrite-check.ts'
import { transact } from './transaction.ts'
import { checkedOptions } from '../options.ts'

/**
 * The keys under a prefix whose values have one format. A name is a key without the prefix. A value
 * that is not valid, whether read or written, rejects with a ValueError.
 */
export class TypedKeys<Value> {
  readonly #deps: RecipeDeps
  readonly #prefix: string
  readonly #format: ValueFormat<Value>

  constructor(deps: RecipeDeps, start: string, format: ValueFormat<Value>) {
    checkFormat(format)
    this.#deps = deps
    this.#prefix = checkedText(start, 'a prefix')
    this.#format = format
  }

  /** Resolves with undefined if the key does not exist. */
  async get(name: string, options?: GetOptions): Promise<Value | undefined> {
    const kv = await this.#deps.keys.get(this.#keyOf(name), options)
    return kv && decodeValue(this.#format, kv)
  }

  /** Reads all values at one revision, in the order of their names. */
  async getAll(options?: RequestOptions): Promise<Map<string, Value>> {
    const { kvs } = await readSpan(this.#deps.keys, prefix(this.#prefix), options)
    const { length } = this.#prefix
    return new Map(kvs.map((kv) => [kv.keyText.slice(length), decodeValue(this.#format, kv)]))
  }

  async put(
    name: string,
    value: Value,
    options?: RequestOptions & Pick<PutOptions, 'lease' | 'ignoreLease'>,
  ): Promise<{ readonly revision: number }> {
    const key = this.#keyOf(name)
    const { revision } = await this.#deps.keys.put(key, this.#encode(key, value), options)
    return { revision }
  }

  /** Resolves with whether the key existed. */
  async delete(name: string, options?: RequestOptions): Promise<boolean> {
    return (await this.#deps.keys.delete(this.#keyOf(name), options)).deleted > 0
  }

  /**
   * Replaces a value by what `change` makes of it, and resolves with the new value. If another
   * writer comes between, `change` runs again. The key keeps its lease. A value that the format
   * would not write back whole is refused.
   */
  async update(
    name: string,
    change: (value: Value | undefined) => Value | Promise<Value>,
    options: RequestOptions = {},
  ): Promise<Value> {
    const key = this.#keyOf(name)
    return transact(
      this.#deps,
      async (transaction) => {
        const stored = await transaction.get(key, values.bytes)
        const before = stored && decodeValue(this.#format, { key: toBytes(key), value: stored })
        if (stored !== undefined) checkRewrite(key, stored, this.#format.encode(before as Value))
        const after = await change(before)
        transaction.put(key, this.#encode(key, after), { ignoreLease: stored !== undefined })
        return after
      },
      checkedOptions('request', options),
    )
  }

  #keyOf(name: string): string {
    return this.#prefix + checkedText(name, 'a name')
  }

  #encode(key: string, value: Value): string | Uint8Array {
    return encodeValue(this.#format, key, value)
  }
}
