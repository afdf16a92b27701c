// A watch never ends by itself, and stays silent about revisions that do not touch its keys.
import { ClientError } from '../error.ts'
import { isInSpan, prefix, type KeySpan } from '../keys.ts'
import { op } from '../op.ts'
import type { RevisionBatch, WatchMessage } from '../revision-batcher.ts'
import { Txn } from '../txn.ts'
import type { Watch } from '../watch.ts'
import type { StoreReader } from './store-reader.ts'

/** A member ignores a request for progress while the watch is behind, so it is repeated. */
const PROGRESS_INTERVAL_MS = 20
/** The revisions that one transaction examines. They fit etcd's default `--max-txn-ops`. */
const PROBED_REVISIONS = 64
const ALL_KEYS = prefix('')

/**
 * Yields the changes after one revision and up to another, and ends.
 *
 * Keelson reports progress once a watch has caught up. Many releases of etcd report it at once,
 * before the events that are still to come. Without `trustsProgress`, only an event ends the watch.
 */
export async function* replayWatch(
  store: StoreReader,
  after: number,
  until: number,
  trustsProgress: boolean,
): AsyncGenerator<RevisionBatch, void, void> {
  if (after >= until) return
  const { span } = store
  if (trustsProgress) return yield* follow(store, { span, after, until, trustsProgress })
  let last = after
  try {
    // Each revision has an event for some key.
    for await (const batch of follow(store, { span: ALL_KEYS, after, until, trustsProgress })) {
      last = batch.revision
      const events = batch.events.filter(({ kv }) => isInSpan(kv.key, span))
      if (events.length > 0) yield { ...batch, events }
    }
  } catch (error) {
    // A watch is refused with a text, and has no status.
    if (!(error instanceof ClientError && error.message.includes('permission denied'))) throw error
    const end = await lastChange(store, last, until)
    if (end > last) yield* follow(store, { span, after: last, until: end, trustsProgress })
  }
}

interface WatchReplay {
  readonly span: KeySpan
  readonly after: number
  readonly until: number
  readonly trustsProgress: boolean
}

async function* follow(
  store: StoreReader,
  { span, after, until, trustsProgress }: WatchReplay,
): AsyncGenerator<RevisionBatch, void, void> {
  const watch = store.watch(after + 1, span)
  const messages = watch[Symbol.asyncIterator]()
  try {
    for (;;) {
      const message = await nextMessage(store, messages.next(), trustsProgress ? watch : undefined)
      if (message.type === 'events' && message.revision <= until) yield message
      if (message.revision >= until) return
    }
  } finally {
    watch.close()
  }
}

/** A watch would wait for ever for a store that is down, so a long silence is checked by a read. */
function nextMessage(
  store: StoreReader,
  next: Promise<IteratorResult<WatchMessage, void>>,
  askedForProgress: Watch | undefined,
): Promise<WatchMessage> {
  const { clock, defaults, closing } = store.caller
  let checkedAt = clock.now()
  let timer = clock.after(PROGRESS_INTERVAL_MS, () => onSilence())
  let fail: (error: unknown) => void = () => {}
  const onSilence = (): void => {
    timer = clock.after(PROGRESS_INTERVAL_MS, onSilence)
    askedForProgress?.requestProgress()
    if (clock.now() - checkedAt < defaults.attemptTimeoutMs) return
    checkedAt = clock.now()
    store.latest().catch(fail)
  }
  return new Promise<WatchMessage>((resolve, reject) => {
    fail = reject
    next.then(({ done, value }) => {
      if (done !== true) return resolve(value)
      reject(new ClientError(closing.aborted ? 'closed' : 'canceled', 'the history was not read'))
    }, reject)
  }).finally(() => timer.cancel())
}

/**
 * The last revision that changed the span, or else `after`. It reads the span at each revision,
 * which is slow, but needs no permission for other keys.
 */
async function lastChange(store: StoreReader, after: number, until: number): Promise<number> {
  for (let newest = until; newest > after; newest -= PROBED_REVISIONS) {
    const length = Math.min(PROBED_REVISIONS, newest - after) + 1
    const reads = Array.from({ length }, (_, back) => {
      const revision = newest - back
      return op.get(store.span, { revision, minModRevision: revision, keysOnly: true, limit: 1 })
    })
    const { results } = await new Txn(store.caller).then(...reads).commit(store.options)
    const ranges = results.filter((result) => result.type === 'range')
    // A revision without a put has changed the span only if it has lowered the count of keys.
    const back = ranges
      .slice(0, -1)
      .findIndex(({ kvs, count }, at) => kvs.length > 0 || count !== ranges[at + 1]?.count)
    if (back >= 0) return newest - back
  }
  return after
}
