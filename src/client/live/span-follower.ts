import { backoffMs } from '../../base/index.ts'
import { isCompacted } from '../error.ts'
import { KeyCalls, type RecipeDeps } from '../key-calls.ts'
import type { KeyValue } from '../key-value.ts'
import type { KeySpan } from '../keys.ts'
import { PROGRESS_BACKOFF, RECIPE_BACKOFF } from '../limits.ts'
import { readSpan } from '../pages.ts'
import type { WatchEvent } from '../revision-batcher.ts'
import type { Watch } from '../watch.ts'

/** Receives what a {@link SpanFollower} learns. `revision` is already set at each call. */
export interface SpanListener {
  /** All keys of the span. */
  loaded(kvs: readonly KeyValue[]): void
  /** All events of one revision. */
  changed(events: readonly WatchEvent[]): void
  /** The listener has every write that was acknowledged before this clock time. */
  confirmed(time: number): void
  /** What the listener has is from a store that was replaced. A load follows. */
  outdated(): void
}

/**
 * Follows a span of keys through failovers, compactions and replacements of the store.
 *
 * A silent watch proves nothing, because its member may hang or be cut off. So the follower also
 * asks the quorum for the store's revision, and sees whether the watch gets there.
 */
export class SpanFollower {
  /** The listener has the span as it was at this revision. */
  revision = 0
  /** The last failure since the last confirmation. */
  failure: unknown
  readonly #deps: RecipeDeps
  readonly #span: KeySpan
  readonly #listener: SpanListener
  readonly #signal: AbortSignal
  /** The calls to the store from which the span was loaded. */
  #keys: KeyCalls
  #watch: Watch | undefined
  /** Whether events cannot lead from `revision` to the store's state. */
  #needsLoad = true

  constructor(deps: RecipeDeps, span: KeySpan, listener: SpanListener, signal: AbortSignal) {
    this.#deps = deps
    this.#keys = deps.keys
    this.#span = span
    this.#listener = listener
    this.#signal = signal
  }

  /** Loads the span, or rejects. Then follows it until the signal aborts, whatever fails. */
  async start(confirmEveryMs: number): Promise<void> {
    await this.#load()
    void this.#follow()
    void this.#confirmEvery(confirmEveryMs)
  }

  async #load(): Promise<void> {
    const { keys, replaced } = KeyCalls.bound(this.#deps.keys)
    const askedAt = this.#deps.caller.clock.now()
    const { revision, kvs } = await readSpan(keys, this.#span, { signal: this.#signal })
    replaced.addEventListener('abort', () => this.#onReplaced(keys, replaced.reason))
    this.#keys = keys
    this.revision = revision
    this.#needsLoad = false
    this.#listener.loaded(kvs)
    this.#confirmed(askedAt)
  }

  #onReplaced(keys: KeyCalls, error: unknown): void {
    // A call that began before the last load says nothing about that load.
    if (keys !== this.#keys) return
    this.#needsLoad = true
    this.failure = error
    this.#watch?.close()
    this.#listener.outdated()
  }

  async #follow(): Promise<void> {
    const signal = this.#signal
    for (let failures = 0; !signal.aborted;) {
      try {
        if (this.#needsLoad) await this.#load()
        const options = { startRevision: this.revision + 1, signal }
        this.#watch = this.#keys.watch(this.#span, options)
        for await (const message of this.#watch) {
          failures = 0
          if (signal.aborted || this.#needsLoad) break
          // A member that is behind may report an earlier revision as its progress.
          this.revision = Math.max(this.revision, message.revision)
          if (message.type === 'events') this.#listener.changed(message.events)
        }
      } catch (error) {
        if (isCompacted(error)) this.#needsLoad = true
        else this.failure = error
        await this.#pause(backoffMs(RECIPE_BACKOFF, ++failures, this.#deps.random))
      }
    }
  }

  async #confirmEvery(intervalMs: number): Promise<void> {
    const { clock } = this.#deps.caller
    let misses = 0
    for (let askedAt = clock.now(); !this.#signal.aborted;) {
      await this.#pause(Math.max(askedAt + intervalMs - clock.now(), 0))
      askedAt = clock.now()
      try {
        if (await this.#catchesUp(intervalMs)) {
          misses = 0
          this.#confirmed(askedAt)
        } else if (Number.isInteger(Math.log2(++misses))) {
          // The next watch goes to a member that answers. The waits double, so that a watch that
          // is only slow gets its time.
          this.#watch?.close()
        }
      } catch (error) {
        this.failure = error
      }
    }
  }

  /** Whether the watch reaches the store's present revision within `limitMs`. */
  async #catchesUp(limitMs: number): Promise<boolean> {
    const { caller } = this.#deps
    const options = { countOnly: true, signal: this.#signal }
    const { revision: latest } = await this.#keys.range(this.#span.key, options)
    const end = caller.clock.now() + limitMs
    for (let asked = 1; this.#needsLoad || this.revision < latest; asked++) {
      if (caller.clock.now() >= end || this.#signal.aborted) return false
      this.#watch?.requestProgress()
      await this.#pause(backoffMs(PROGRESS_BACKOFF, asked))
    }
    return true
  }

  #confirmed(time: number): void {
    this.failure = undefined
    this.#listener.confirmed(time)
  }

  #pause(milliseconds: number): Promise<void> {
    return this.#deps.caller.pause(milliseconds, this.#signal).catch(() => undefined)
  }
}
