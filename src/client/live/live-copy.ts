import type { InspectOptions } from 'node:util'
import type { Clock, Timer } from '../../base/index.ts'
import { checkedDuration, checkedText } from '../checks.ts'
import type { RecipeDeps } from '../key-calls.ts'
import { prefix } from '../keys.ts'
import { CONFIRMATIONS_PER_STALE_TIME, STALE_AFTER_MS, STALE_AFTER_MS_MIN } from '../limits.ts'
import { INSPECT, type Inspect } from '../text-form.ts'
import { checkFormat, type ValueError, type ValueFormat } from '../values/formats.ts'
import { CopiedValues } from './copied-values.ts'
import { SpanFollower, type SpanListener } from './span-follower.ts'

/** Options of a live copy. */
export interface LiveCopyOptions {
  /** The copy is stale when it may be more than this far behind the store. Default: 10 s. */
  readonly staleAfterMs?: number | undefined
  /** Closes the copy. */
  readonly signal?: AbortSignal | undefined
}

/** What has happened to a live copy since the previous change. */
export interface LiveChange {
  readonly revision: number
  /** The names of the keys that were changed, created or deleted. */
  readonly names: readonly string[]
  /** One error for each of these keys whose stored value is not valid. */
  readonly errors: readonly ValueError[]
  readonly isStale: boolean
}

/** One loop over `changes()`. */
interface ChangeReader {
  readonly names: Set<string>
  wake: () => void
}

/**
 * The values under a prefix, in memory and kept current. It reads like a Map, by name: a key
 * without the prefix. It always shows the prefix as it was at `revision`, except that a key whose
 * value is not valid keeps its last valid one.
 */
export class LiveCopy<Value> implements Iterable<[string, Value]>, Disposable, AsyncDisposable {
  readonly #copy: CopiedValues<Value>
  readonly #follower: SpanFollower
  readonly #clock: Clock
  readonly #staleAfterMs: number
  readonly #readers = new Set<ChangeReader>()
  readonly #closing = new AbortController()
  /** Aborts with `close`, with the caller's signal and with the client. */
  readonly #closed: AbortSignal
  #staleAt = -Infinity
  #staleTimer: Timer | undefined

  /** Resolves once the values are loaded. */
  static async open<Value>(
    deps: RecipeDeps,
    start: string,
    format: ValueFormat<Value>,
    options: LiveCopyOptions,
  ): Promise<LiveCopy<Value>> {
    const copy = new LiveCopy(deps, start, format, options)
    try {
      await copy.#follower.start(copy.#staleAfterMs / CONFIRMATIONS_PER_STALE_TIME)
      return copy
    } catch (error) {
      copy.close()
      throw error
    }
  }

  private constructor(
    deps: RecipeDeps,
    start: string,
    format: ValueFormat<Value>,
    { staleAfterMs = STALE_AFTER_MS, signal }: LiveCopyOptions,
  ) {
    checkFormat(format)
    this.#copy = new CopiedValues(checkedText(start, 'a prefix'), format)
    this.#clock = deps.caller.clock
    this.#staleAfterMs = checkedDuration(staleAfterMs, 'staleAfterMs', STALE_AFTER_MS_MIN)
    this.#closed = deps.caller.lifetime.until(this.#closing.signal, signal)
    const onClosed = (): void => {
      this.#staleTimer?.cancel()
      this.#announce([])
    }
    this.#closed.addEventListener('abort', onClosed, { once: true })
    const listener: SpanListener = {
      loaded: (kvs) => this.#announce(this.#copy.replace(kvs)),
      changed: (events) => this.#announce(this.#copy.apply(events)),
      confirmed: (time) => this.#confirm(time),
      outdated: () => {
        this.#staleAt = -Infinity
        this.#announceStaleness()
      },
    }
    this.#follower = new SpanFollower(deps, prefix(start), listener, this.#closed)
  }

  /** The revision of the store that the copy shows. */
  get revision(): number {
    return this.#follower.revision
  }

  /**
   * Whether the copy may lack a write that is older than `staleAfterMs`, is known to be from a
   * store that was replaced, or is closed.
   */
  get isStale(): boolean {
    return this.#closed.aborted || this.#clock.now() >= this.#staleAt
  }

  /** Why the copy is stale, if a call has failed with an error. */
  get staleCause(): unknown {
    return this.isStale && !this.#closed.aborted ? this.#follower.failure : undefined
  }

  /** One error for each key whose stored value is not valid now. */
  get errors(): readonly ValueError[] {
    return [...this.#copy.errors.values()]
  }

  get size(): number {
    return this.#copy.values.size
  }

  get(name: string): Value | undefined {
    return this.#copy.values.get(name)
  }

  has(name: string): boolean {
    return this.#copy.values.has(name)
  }

  keys(): MapIterator<string> {
    return this.#copy.values.keys()
  }

  values(): MapIterator<Value> {
    return this.#copy.values.values()
  }

  entries(): MapIterator<[string, Value]> {
    return this.#copy.values.entries()
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries()
  }

  /**
   * Yields at once with all names, and then whenever values or `isStale` have changed, until the
   * copy is closed. A slow reader gets several revisions as one change.
   */
  async *changes(): AsyncGenerator<LiveChange, void, void> {
    const reader: ChangeReader = { names: new Set(this.#copy.names()), wake: () => {} }
    this.#readers.add(reader)
    try {
      for (let wasStale: boolean | undefined; !this.#closed.aborted;) {
        const { revision, isStale } = this
        if (reader.names.size === 0 && isStale === wasStale) {
          await new Promise<void>((resolve) => (reader.wake = resolve))
          continue
        }
        const names = [...reader.names]
        reader.names.clear()
        wasStale = isStale
        const errors = names.flatMap((name) => this.#copy.errors.get(name) ?? [])
        yield { revision, names, errors, isStale }
      }
    } finally {
      this.#readers.delete(reader)
    }
  }

  /** Stops following the store. The values can still be read. */
  close(): void {
    this.#closing.abort()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
  }

  toJSON(): Record<string, Value> {
    return Object.fromEntries(this)
  }

  [INSPECT](_depth: number, options: InspectOptions, inspect: Inspect): string {
    const state = `revision ${this.revision}${this.isStale ? ', stale' : ''}`
    return `LiveCopy(${state}) ${inspect(this.toJSON(), options)}`
  }

  #announce(names: readonly string[]): void {
    for (const reader of this.#readers) {
      for (const name of names) reader.names.add(name)
      reader.wake()
    }
  }

  #confirm(time: number): void {
    this.#staleAt = Math.max(this.#staleAt, time + this.#staleAfterMs)
    this.#announceStaleness()
  }

  /** A timer of Node can fire a little early, so it is set again until the copy is stale. */
  #announceStaleness(): void {
    this.#staleTimer?.cancel()
    this.#announce([])
    if (this.isStale) return
    const leftMs = Math.ceil(this.#staleAt - this.#clock.now())
    this.#staleTimer = this.#clock.after(leftMs, () => this.#announceStaleness())
  }
}
