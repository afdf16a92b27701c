import { bytesToLatin1, sleep, type Clock } from '../../../base/index.ts'
import type { Keys, Watch, WatchEvent } from '../../../client/index.ts'
import type { ByteString } from '../../protocol/index.ts'
import { CallError, type ConsoleCallContext, type ConsoleStoreAccess } from '../call.ts'

/** The least time between two batches. */
const BATCH_MS = 400
/** With more events in a second, reading the keys again costs less than following them. */
const EVENTS_MAX = 1000
const REST_MS = 1500
/** Long enough for the client to pass over a member that hangs. */
const START_MS = 8000

/**
 * Yields batches of the keys whose events matter. Null means that any key may have changed: at the
 * start, and after a flood of events or a compaction, when the watch has rested and starts anew.
 */
export async function* changedKeys(
  keys: Keys,
  matters: (event: WatchEvent) => boolean,
  { client, clock, signal }: ConsoleStoreAccess & ConsoleCallContext,
): AsyncGenerator<readonly ByteString[] | null, never, void> {
  for (;;) {
    const watch = client.watch(keys, { signal })
    try {
      await started(watch, clock)
      const pending = new PendingChangedKeys(watch, matters, clock)
      yield null
      for (let batch = await pending.take(); batch !== undefined; batch = await pending.take()) {
        yield batch
        await sleep(clock, BATCH_MS, signal)
      }
    } finally {
      watch.close()
    }
    await sleep(clock, REST_MS, signal)
  }
}

/** Without a leader, the client would try forever. */
async function started(watch: Watch, clock: Clock): Promise<void> {
  const late = Promise.withResolvers<never>()
  const timer = clock.after(START_MS, () => {
    late.reject(new CallError('unavailable', 'no reachable member of the store has a leader'))
  })
  await Promise.race([watch.started, late.promise]).finally(() => timer.cancel())
}

/** Reads a watch as fast as it delivers, and keeps only the names of the changed keys. */
class PendingChangedKeys {
  readonly #keys = new Set<ByteString>()
  #changed = Promise.withResolvers<void>()
  #hasEnded = false

  constructor(watch: Watch, matters: (event: WatchEvent) => boolean, clock: Clock) {
    const end = (): void => {
      this.#hasEnded = true
      this.#changed.resolve()
    }
    // A lasting error is reported by the start of the next watch.
    this.#read(watch, matters, clock).then(end, end)
  }

  /** Waits for changed keys. Undefined once the watch has ended. */
  async take(): Promise<ByteString[] | undefined> {
    await this.#changed.promise
    if (this.#hasEnded) return undefined
    this.#changed = Promise.withResolvers<void>()
    const keys = [...this.#keys]
    this.#keys.clear()
    return keys
  }

  async #read(watch: Watch, matters: (event: WatchEvent) => boolean, clock: Clock): Promise<void> {
    let second = { end: 0, events: 0 }
    for await (const message of watch) {
      if (message.type !== 'events') continue
      if (clock.now() >= second.end) second = { end: clock.now() + 1000, events: 0 }
      second.events += message.events.length
      if (second.events > EVENTS_MAX || this.#keys.size > EVENTS_MAX) return
      for (const { kv } of message.events.filter(matters)) this.#keys.add(bytesToLatin1(kv.key))
      if (this.#keys.size > 0) this.#changed.resolve()
    }
  }
}
