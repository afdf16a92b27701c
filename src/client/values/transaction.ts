import { backoffMs, bytesToLatin1, KeelsonError, latin1ToBytes } from '../../base/index.ts'
import type { RequestOptions } from '../calls/retrying-caller.ts'
import { compare } from '../compare.ts'
import { isCompacted } from '../error.ts'
import type { RecipeDeps } from '../key-calls.ts'
import type { KeyValue } from '../key-value.ts'
import { toBytes, type Bytes } from '../keys.ts'
import { CONFLICT_BACKOFF } from '../limits.ts'
import { op, type Op } from '../op.ts'
import type { PutOptions } from '../put.ts'
import { checkFormat, decodeValue, values, type ValueFormat } from './formats.ts'

/** The reads and writes of one attempt of a transaction. */
export interface Transaction {
  /** Reads a key, as text by default. All reads see one revision, and this attempt's writes. */
  get(key: Bytes): Promise<string | undefined>
  get<Value>(key: Bytes, format: ValueFormat<Value>): Promise<Value | undefined>
  /** Writes a key at the commit. */
  put(key: Bytes, value: Bytes, options?: Pick<PutOptions, 'lease' | 'ignoreLease'>): void
  /** Deletes a key at the commit. */
  delete(key: Bytes): void
}

/** The keys that a transaction read kept changing until its time was over. Nothing was written. */
export class ConflictError extends KeelsonError<'conflict'> {
  constructor(attempts: number) {
    super('conflict', `other writers changed the keys of the transaction in ${attempts} attempts`)
  }
}

/** Runs `work` and commits its writes, again and again until no key that it read has changed. */
export async function transact<Result>(
  deps: RecipeDeps,
  work: (transaction: Transaction) => Result | Promise<Result>,
  options: RequestOptions,
): Promise<Result> {
  const { caller, random } = deps
  const end = caller.clock.now() + (options.timeoutMs ?? caller.defaults.timeoutMs)
  for (let attempts = 1; ; attempts++) {
    const attempt = new TransactionAttempt(deps, options)
    try {
      const result = await work(attempt)
      if (await attempt.commit()) return result
    } catch (error) {
      if (!attempt.isOutdated) throw error
    } finally {
      attempt.end()
    }
    if (caller.clock.now() >= end) throw new ConflictError(attempts)
    // Writers that collided would collide again after equal pauses, so the whole pause is random.
    const pauseMs = backoffMs(CONFLICT_BACKOFF, attempts) * random.next()
    // If the pause is cut short, the next request reports why.
    await caller.pause(pauseMs, options.signal).catch(() => undefined)
  }
}

class TransactionAttempt implements Transaction {
  /** Whether the revision that this attempt reads was compacted under it. */
  isOutdated = false
  readonly #deps: RecipeDeps
  readonly #options: RequestOptions
  /** The keys of both maps are bytes, as Latin-1. */
  readonly #reads = new Map<string, Promise<KeyValue | undefined>>()
  readonly #writes = new Map<string, { readonly op: Op; readonly value?: Uint8Array }>()
  /** The store's revision at the first read. */
  #revision: Promise<number> | undefined
  #isOver = false

  constructor(deps: RecipeDeps, { signal, timeoutMs }: RequestOptions) {
    this.#deps = deps
    this.#options = { signal, timeoutMs }
  }

  get(key: Bytes): Promise<string | undefined>
  get<Value>(key: Bytes, format: ValueFormat<Value>): Promise<Value | undefined>
  async get<Value>(given: Bytes, format?: ValueFormat<Value>): Promise<Value | string | undefined> {
    if (format !== undefined) checkFormat(format)
    const key = toBytes(given)
    const name = this.#nameOf(key)
    if (!this.#writes.has(name) && !this.#reads.has(name)) this.#reads.set(name, this.#read(key))
    const { value } = this.#writes.get(name) ?? (await this.#reads.get(name)) ?? {}
    if (value === undefined) return undefined
    return format ? decodeValue(format, { key, value }) : decodeValue(values.text, { key, value })
  }

  put(key: Bytes, value: Bytes, options?: PutOptions): void {
    const write = { op: op.put(key, value, options), value: toBytes(value, 'value') }
    this.#writes.set(this.#nameOf(key), write)
  }

  delete(key: Bytes): void {
    this.#writes.set(this.#nameOf(key), { op: op.delete(key) })
  }

  /** Resolves with false if a key that was read has changed. */
  async commit(): Promise<boolean> {
    this.end()
    const unchanged = await Promise.all(
      Array.from(this.#reads, async ([name, read]) =>
        compare.modRevision(latin1ToBytes(name)).equals((await read)?.modRevision ?? 0),
      ),
    )
    // Reads of one revision are consistent without a commit.
    if (this.#writes.size === 0) return true
    const writes = Array.from(this.#writes.values(), (write) => write.op)
    const txn = this.#deps.keys.txn().if(...unchanged)
    return (await txn.then(...writes).commit(this.#options)).succeeded
  }

  end(): void {
    this.#isOver = true
  }

  /** Also refuses a late write, which would otherwise be lost without a word. */
  #nameOf(key: Bytes): string {
    if (this.#isOver) throw new TypeError('the transaction has ended; await all of its steps')
    return bytesToLatin1(toBytes(key))
  }

  async #read(key: Uint8Array): Promise<KeyValue | undefined> {
    const { keys } = this.#deps
    if (this.#revision === undefined) {
      const first = keys.range(key, this.#options)
      this.#revision = first.then(({ revision }) => revision)
      await this.#revision
      return (await first).kvs[0]
    }
    try {
      return await keys.get(key, { ...this.#options, revision: await this.#revision })
    } catch (error) {
      this.isOutdated ||= isCompacted(error)
      throw error
    }
  }
}
